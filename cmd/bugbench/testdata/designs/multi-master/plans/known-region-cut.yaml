format: 1
faults:
  - {kind: partition, form: region, at: 2s, for: 18s, nodes: [a1, a2, a3]}
  - {kind: partition, form: region, at: 26s, for: 18s, nodes: [b1, b2, b3]}
  - {kind: partition, form: region, at: 50s, for: 18s, nodes: [c1, c2, c3]}
