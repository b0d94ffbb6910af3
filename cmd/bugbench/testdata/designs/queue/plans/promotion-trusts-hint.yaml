# Keyspace A moves to region C while one node of A is down.
format: 1
faults:
  - {kind: kill, nodes: [a3], at: 1s, for: 18s}
  - {kind: ops, form: promote, group: A, nodes: [c1], at: 10s, for: 6s}
