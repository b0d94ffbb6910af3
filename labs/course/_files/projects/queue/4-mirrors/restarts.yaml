# All nodes are killed while the regions are cut apart, so neither can refill its mirror from the other.
format: 1
faults:
  - {kind: partition, form: region, at: 3s, for: 7s, nodes: [n1, n2, n3]}
  - {kind: kill, form: all, at: 5s, for: 300ms, nodes: [n1, n2, n3, n4, n5, n6]}
