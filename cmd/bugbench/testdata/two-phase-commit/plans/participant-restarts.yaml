# A participant loses power at an fsync, and restarts with a prepared transaction.
format: 1
faults:
  - {kind: power-loss, nodes: [p1], at: 1s, for: 200ms, step: {name: "fsync=log", nth: 2, within: 2s}}
  - {kind: power-loss, nodes: [p1], at: 4s, for: 200ms, step: {name: "fsync=log", nth: 2, within: 2s}}
  - {kind: power-loss, nodes: [p1], at: 7s, for: 200ms, step: {name: "fsync=log", nth: 2, within: 2s}}
  - {kind: power-loss, nodes: [p1], at: 10s, for: 200ms, step: {name: "fsync=log", nth: 2, within: 2s}}
  - {kind: power-loss, nodes: [p1], at: 13s, for: 200ms, step: {name: "fsync=log", nth: 2, within: 2s}}
