format: 1
faults:
  - {kind: clock, form: jump, nodes: [c1], offset: 2h, at: 1s, for: 8s}
