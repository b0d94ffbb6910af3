# The origin restarts while the edges hold leases.
format: 1
faults:
  - {kind: kill, nodes: [origin], at: 1s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 3s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 5s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 7s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 9s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 11s, for: 50ms}
  - {kind: kill, nodes: [origin], at: 13s, for: 50ms}
