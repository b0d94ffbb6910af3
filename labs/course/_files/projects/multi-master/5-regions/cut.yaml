# The regions are cut off from each other after range M has moved to group B.
format: 1
faults:
  - {kind: partition, form: region, at: 2500ms, for: 9s, nodes: [n1, n2, n3]}
