format: 1
faults:
  - {kind: partition, form: one-way, at: 1s, for: 10s, links: [a1>c1, a1>c2, a1>c3]}
  - {kind: ops, form: promote, group: A, nodes: [c1], at: 5s, for: 8s}
