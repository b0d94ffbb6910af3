# The two regions cannot reach each other for 10 s. A keyspace is promoted during that time.
format: 1
faults:
  - {kind: partition, form: region, at: 2s, for: 10s, nodes: [n1, n2, n3]}
