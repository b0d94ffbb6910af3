# The node is killed after 5 s, and restarted 1 s later.
format: 1
faults:
  - {kind: kill, form: one, at: 5s, for: 1s, nodes: [n0]}
