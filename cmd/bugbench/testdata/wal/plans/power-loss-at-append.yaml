# The server repeatedly loses power before an append is durable.
format: 1
faults:
  - {kind: power-loss, at: 1s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 3s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 5s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 7s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 9s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 11s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 13s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 15s, for: 200ms, step: {name: "fsync=log", within: 1s}}
  - {kind: power-loss, at: 17s, for: 200ms, step: {name: "fsync=log", within: 1s}}
