# The leaders in EU cannot reach the other leaders for longer than the idempotency window, and then restart.
format: 1
faults:
  - {kind: partition, form: link, at: 2s, for: 30s, step: resolve, links: [l1>l2, l2>l1, l1>l4, l4>l1, l6>l2, l2>l6, l6>l4, l4>l6]}
  - {kind: kill, at: 30s, for: 5s, nodes: [l1, l6]}
