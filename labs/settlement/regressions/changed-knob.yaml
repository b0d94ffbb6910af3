# One replica restarts with a shorter idempotency-window. It must replay its log to the state that its peers have.
format: 1
lab: settlement
run: {seed: 1, seeds: 2, time: 10s, rate: 60}
faults:
  - {kind: kill, at: 1s, for: 200ms, nodes: [l1], set: [idempotency-window=4s]}
