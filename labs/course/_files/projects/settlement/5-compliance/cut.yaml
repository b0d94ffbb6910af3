# The two regions cannot reach each other for 20 s. Each must continue to serve its local requests.
# A shorter cut has too few set_hold requests for A1 to judge them.
format: 1
faults:
  - {kind: partition, form: region, at: 1s, for: 20s, nodes: [n1, n2, n3]}
