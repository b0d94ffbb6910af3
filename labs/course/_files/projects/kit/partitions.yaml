# Each node in turn is cut off from the other two for 7 s. Its clients still reach it.
format: 1
faults:
  - {kind: partition, form: one-node, at: 0s, for: 7s, nodes: [n1]}
  - {kind: partition, form: one-node, at: 7500ms, for: 7s, nodes: [n2]}
  - {kind: partition, form: one-node, at: 15s, for: 7s, nodes: [n3]}
