# All nodes lose power at once, three times.
format: 1
faults:
  - {kind: power-loss, form: all, at: 2s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 7s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 12s, for: 500ms, nodes: [n1, n2, n3]}
