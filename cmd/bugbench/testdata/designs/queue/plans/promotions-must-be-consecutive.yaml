# Keyspace A moves to region B and back while region C is cut off.
format: 1
faults:
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 1s, for: 14s}
  - {kind: ops, form: promote, group: A, nodes: [b1], at: 3s, for: 5s}
