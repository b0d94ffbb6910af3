# A replica catches up from a snapshot, and is cut off as it requests the entries.
format: 1
faults:
  - {kind: kill, at: 1s, for: 20s, nodes: [l3]}
  - {kind: partition, at: 20s, for: 10s, nodes: [l3], step: fetch}
