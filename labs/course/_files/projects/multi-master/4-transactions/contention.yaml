# Messages take longer, so that transactions on the same keys overlap.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 6s, nodes: [n1, n2, n3, n4, n5, n6], quality: {delay: 10ms, jitter: 10ms}}
