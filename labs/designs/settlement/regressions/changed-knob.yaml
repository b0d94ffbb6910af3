# One replica restarts with a shorter idempotency-window. It must replay its log to the state that its peers have.
format: 1
lab: settlement
promise: L3 idempotent-write
run: {seed: 1, seeds: 6, time: 10s, rate: 60}
faults:
  - {kind: kill, at: 1s, for: 200ms, nodes: [l1], set: [idempotency-window=4s]}
measured: {hits: 20, runs: 27, plan: 67fd80e8}
