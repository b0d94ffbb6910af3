# A shard without new records is split while region C is cut off. Region A then restarts from a snapshot.
format: 1
actions: none
faults:
  - {kind: client-crash, form: all, at: 1s, for: 5s}
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 3s, for: 24s}
  - {kind: ops, form: split, group: A/0000-3fff, at: 4s, for: 25s}
  - {kind: ops, form: snapshot, group: A1, nodes: [a1], at: 22s, for: 1s}
  - {kind: kill, nodes: [a1, a2, a3], at: 24s, for: 1s}
