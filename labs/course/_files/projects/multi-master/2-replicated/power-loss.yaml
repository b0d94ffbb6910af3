# All nodes lose power at once, twice.
format: 1
faults:
  - {kind: power-loss, form: all, at: 1s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 5s, for: 500ms, nodes: [n1, n2, n3]}
