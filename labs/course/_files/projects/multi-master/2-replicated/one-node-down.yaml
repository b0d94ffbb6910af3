# Each node in turn is down for 7 s.
format: 1
faults:
  - {kind: kill, form: one, at: 0s, for: 7s, nodes: [n1]}
  - {kind: kill, form: one, at: 7100ms, for: 7s, nodes: [n2]}
  - {kind: kill, form: one, at: 14200ms, for: 7s, nodes: [n3]}
