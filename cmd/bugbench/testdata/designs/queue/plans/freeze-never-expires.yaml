# Region B hears nothing from A and freezes its keyspace, but the directory has no majority.
format: 1
actions: [promote]
faults:
  - {kind: kill, nodes: [a1, c1], at: 1s, for: 38s}
  - {kind: partition, form: one-way, links: [a2>b1, a2>b2, a2>b3, a3>b1, a3>b2, a3>b3], at: 4s, for: 12s}
