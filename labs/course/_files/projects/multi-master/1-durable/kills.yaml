# The node is killed three times.
format: 1
faults:
  - {kind: kill, form: one, at: 1s, for: 1s, nodes: [n1]}
  - {kind: kill, form: one, at: 4s, for: 300ms, nodes: [n1]}
  - {kind: kill, form: one, at: 7s, for: 1s, nodes: [n1]}
