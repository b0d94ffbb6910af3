format: 1
faults:
  - {kind: ops, form: move, group: A1 to C2, nodes: [c2, c3, c1], at: 1s, for: 28s}
  - {kind: ops, form: snapshot, group: A1, nodes: [a1], at: 4s, for: 1s}
  - {kind: ops, form: snapshot, group: A1, nodes: [a2], at: 4s, for: 1s}
  - {kind: ops, form: snapshot, group: A1, nodes: [a3], at: 4s, for: 1s}
  - {kind: kill, form: all, nodes: [a1, a2, a3, b1, b2, b3, c1, c2, c3], at: 7s, for: 1s}
