# The regions are cut off from each other after range M has moved to group B.
# A shorter cut gives A1 too few requests to tell that the range has not moved.
format: 1
faults:
  - {kind: partition, form: region, at: 2500ms, for: 14s, nodes: [n1, n2, n3]}
