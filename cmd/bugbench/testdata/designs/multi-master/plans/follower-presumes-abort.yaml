format: 1
faults:
  - {kind: partition, form: link, nodes: [a2, c2], at: 1s, for: 43s}
  - {kind: partition, form: link, nodes: [a3, c3], at: 1s, for: 43s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 2s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 7s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 12s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 17s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 22s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 27s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 32s, for: 2500ms}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 37s, for: 2500ms}
