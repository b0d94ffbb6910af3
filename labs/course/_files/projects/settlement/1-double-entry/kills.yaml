# The node is killed three times. Its files survive.
format: 1
faults:
  - {kind: kill, form: one, at: 1s, for: 500ms, nodes: [n1]}
  - {kind: kill, form: one, at: 4s, for: 500ms, nodes: [n1]}
  - {kind: kill, form: one, at: 7s, for: 500ms, nodes: [n1]}
