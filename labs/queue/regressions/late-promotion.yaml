# The directory has no quorum for longer than the retention, and then commits a promotion with old offsets.
# Retention must have kept the records beyond those offsets.
format: 1
lab: queue
promise: Q14 reconciliation-conserves
signature: ['crash/queue.(*machine).checkPlace: shard must be sealed where promotion declared at']
run: {seed: 1, seeds: 4, actions: none, check: "Q1,Q13,Q14", time: 25s, rate: 60, clients: 9, nodes: 9, set: "retention=10s,clock-step=1s"}
faults:
  - {kind: pause, at: 1s, for: 23s, nodes: [a1, b1]}
  - {kind: manual, form: request, at: 3s, nodes: [b2], request: '{"type":"promote","home":"A","to":"B"}'}
measured: {hits: 20, runs: 20, plan: 1ba46e76}
