# For 4 s, two nodes cannot reach the other three.
format: 1
faults:
  - {kind: partition, form: halves, at: 1s, for: 4s, nodes: [n0, n1]}
