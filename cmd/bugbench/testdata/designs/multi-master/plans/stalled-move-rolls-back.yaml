format: 1
faults:
  - {kind: ops, form: move, group: A1 to C2, nodes: [c2, c3, c1], at: 1s, for: 36s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 1s, for: 30s, step: {name: "multi-master: a range was moved"}}
