# The server restarts well within the TTL of the lock.
format: 1
faults:
  - {kind: kill, nodes: [locks], at: 1s, for: 200ms}
  - {kind: kill, nodes: [locks], at: 5s, for: 200ms}
  - {kind: kill, nodes: [locks], at: 9s, for: 200ms}
  - {kind: kill, nodes: [locks], at: 13s, for: 200ms}
  - {kind: kill, nodes: [locks], at: 17s, for: 200ms}
