# n3 misses some revocations, and returns after the other peers have purged the tombstones.
format: 1
faults:
  - {kind: kill, nodes: [n3], at: 1s, for: 15s}
