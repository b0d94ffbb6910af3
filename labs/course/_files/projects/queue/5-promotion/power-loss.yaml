# A keyspace is promoted during a cut. All nodes lose power after the promotion, and again after the cut.
format: 1
faults:
  - {kind: partition, form: region, at: 2s, for: 8s, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 6500ms, for: 300ms, nodes: [n1, n2, n3, n4, n5, n6]}
  - {kind: power-loss, form: all, at: 13s, for: 300ms, nodes: [n1, n2, n3, n4, n5, n6]}
