format: 1
faults:
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 2s, for: 8s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 13s, for: 8s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 24s, for: 8s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 35s, for: 8s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 46s, for: 8s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 57s, for: 8s}
