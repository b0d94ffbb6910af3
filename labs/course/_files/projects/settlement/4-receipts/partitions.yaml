# Each node in turn is cut off from the other two. Its clients still reach it.
format: 1
faults:
  - {kind: partition, form: one-node, at: 0s, for: 2500ms, nodes: [n1]}
  - {kind: partition, form: one-node, at: 3500ms, for: 2500ms, nodes: [n2]}
  - {kind: partition, form: one-node, at: 7s, for: 2500ms, nodes: [n3]}
