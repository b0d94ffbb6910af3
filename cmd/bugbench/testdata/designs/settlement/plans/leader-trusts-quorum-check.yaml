# The leaders in a cloud are paused until they are replaced, and resume while the cloud is cut off.
format: 1
faults:
  - {kind: pause, at: 1s, for: 4s, nodes: [l1, l2]}
  - {kind: partition, form: zone, at: 1s, for: 6s, nodes: [l1, l2]}
  - {kind: pause, at: 8s, for: 4s, nodes: [l5, l6]}
  - {kind: partition, form: zone, at: 8s, for: 6s, nodes: [l5, l6]}
  - {kind: pause, at: 15s, for: 4s, nodes: [l3, l4]}
  - {kind: partition, form: zone, at: 15s, for: 6s, nodes: [l3, l4]}
  - {kind: pause, at: 22s, for: 4s, nodes: [l1, l2]}
  - {kind: partition, form: zone, at: 22s, for: 6s, nodes: [l1, l2]}
  - {kind: pause, at: 29s, for: 4s, nodes: [l5, l6]}
  - {kind: partition, form: zone, at: 29s, for: 6s, nodes: [l5, l6]}
  - {kind: pause, at: 36s, for: 4s, nodes: [l3, l4]}
  - {kind: partition, form: zone, at: 36s, for: 6s, nodes: [l3, l4]}
