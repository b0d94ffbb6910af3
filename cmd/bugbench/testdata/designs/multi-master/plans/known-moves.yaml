format: 1
faults:
  - {kind: ops, form: move, group: A1 to C2, nodes: [c2, c3, c1], at: 3s, for: 4s}
  - {kind: ops, form: move, group: B1 to A2, nodes: [a2, a3, a1], at: 4s, for: 4s}
  - {kind: ops, form: move, group: C1 to B2, nodes: [b2, b3, b1], at: 5s, for: 4s}
