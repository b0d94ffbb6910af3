# The leaders in EU cannot reach the other leaders for longer than the idempotency window, and then all restart.
format: 1
faults:
  - {kind: partition, form: link, at: 5s, for: 30s, step: resolve, links: [l1>l2, l2>l1, l1>l4, l4>l1, l6>l2, l2>l6, l6>l4, l4>l6]}
  - {kind: kill, at: 34s, for: 3s, nodes: [l1, l2, l3, l4, l5, l6]}
