# The two groups cannot reach each other.
format: 1
faults:
  - {kind: partition, form: halves, at: 0s, for: 9s, nodes: [n1, n2, n3]}
