# All nodes are killed at once, twice.
format: 1
faults:
  - {kind: kill, form: all, at: 2s, for: 300ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: all, at: 7s, for: 300ms, nodes: [n1, n2, n3]}
