# Each node in turn is cut off from the other two.
# A node that returns may win an election, so the first three faults can all miss the leader. The fourth makes that rarer.
format: 1
faults:
  - {kind: partition, form: one-node, at: 0s, for: 7500ms, nodes: [n1]}
  - {kind: partition, form: one-node, at: 8s, for: 7500ms, nodes: [n2]}
  - {kind: partition, form: one-node, at: 16s, for: 7500ms, nodes: [n3]}
  - {kind: partition, form: one-node, at: 24s, for: 7500ms, nodes: [n3]}
