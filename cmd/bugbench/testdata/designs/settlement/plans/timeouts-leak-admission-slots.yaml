# The clients of a cloud keep sending requests while that cloud is cut off.
format: 1
faults:
  - {kind: partition, form: zone, at: 1s, for: 235s, nodes: [l1, l2]}
