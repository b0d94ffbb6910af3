# One shard elects a leader while the clocks are an hour ahead.
format: 1
faults:
  - {kind: clock, form: jump, at: 1s, for: 10s, offset: 1h, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: kill, at: 1s, for: 5s, nodes: [l1]}
