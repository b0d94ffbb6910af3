# The two regions cannot reach each other for 9 s.
format: 1
faults:
  - {kind: partition, form: region, at: 2s, for: 9s, nodes: [n1, n2, n3]}
