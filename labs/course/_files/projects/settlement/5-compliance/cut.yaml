# The two regions cannot reach each other for 10 s. Each must continue to serve its local requests.
format: 1
faults:
  - {kind: partition, form: region, at: 1s, for: 10s, nodes: [n1, n2, n3]}
