# 1. All nodes of region A lose power at once. They lose unsynced records, including uncommitted records that a mirror
#    may already have. Requests in progress time out.
# 2. Messages to and from c1 are duplicated. A mirror that appends every batch gets gaps or duplicates.
# 3. Region A is partitioned from the other regions.
# 4. Region B takes over A's keyspace.
format: 1
faults:
  - {kind: power-loss, form: region, at: 3s, for: 1s, nodes: [a1, a2, a3]}
  - {kind: duplicate, form: one, at: 6s, for: 5s, nodes: [c1], quality: {duplicate_per_mille: 300}}
  - {kind: partition, form: region, at: 12s, for: 6s, nodes: [a1, a2, a3]}
  - {kind: ops, form: promote, at: 13s, for: 5s, group: A, nodes: [b1]}
