format: 1
faults:
  - {kind: partition, form: region, at: 2s, for: 20s, nodes: [a1, a2, a3]}
