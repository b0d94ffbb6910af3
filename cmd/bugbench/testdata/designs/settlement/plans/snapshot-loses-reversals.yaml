# All replicas restart from their snapshots.
format: 1
faults:
  - {kind: kill, at: 20s, for: 1s, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: kill, at: 35s, for: 1s, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: kill, at: 50s, for: 1s, nodes: [l1, l2, l3, l4, l5, l6]}
