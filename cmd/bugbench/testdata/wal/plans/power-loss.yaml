# The server loses power after its first snapshot.
format: 1
faults:
  - {kind: power-loss, nodes: [store], at: 8s, for: 1s}
