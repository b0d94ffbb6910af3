# The leader is cut off from the other two nodes, and then each node in turn. The later faults alone can miss the leader,
# because a node that returns may win an election.
format: 1
faults:
  - {kind: partition, at: 2s, for: 7500ms, role: leader}
  - {kind: partition, form: one-node, at: 9600ms, for: 7500ms, nodes: [n1]}
  - {kind: partition, form: one-node, at: 17200ms, for: 7500ms, nodes: [n2]}
  - {kind: partition, form: one-node, at: 24800ms, for: 7500ms, nodes: [n3]}
