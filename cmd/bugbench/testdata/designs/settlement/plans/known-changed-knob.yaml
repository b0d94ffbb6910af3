format: 1
faults:
  - {kind: kill, at: 1s, for: 200ms, nodes: [l1], set: [idempotency-window=4s]}
