format: 1
faults:
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 2s, for: 40s}
