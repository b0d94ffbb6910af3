# A participant loses power at an fsync, and the coordinator loses power while it waits for that participant.
format: 1
faults:
  - {kind: power-loss, nodes: [p2], at: 0.2s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 0.6s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 2.6s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 3s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 5s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 5.4s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 7.4s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 7.8s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 9.8s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 10.2s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 12.2s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 12.6s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 14.6s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 15s, for: 200ms}
  - {kind: power-loss, nodes: [p2], at: 17s, for: 700ms, step: {name: "fsync=log", nth: 2, within: 1s}}
  - {kind: power-loss, nodes: [coordinator], at: 17.4s, for: 200ms}
