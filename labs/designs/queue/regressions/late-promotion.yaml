# Region B briefly hears nothing from A. Its takeover is delayed for longer than the retention, and then commits with old
# offsets. Retention must have kept the records beyond those offsets. Node c1 leads the directory, so that B can probe it.
format: 1
lab: queue
promise: Q14 reconciliation-conserves
signature: ['crash/queue.(*machine).checkPlace: shard must be sealed where promotion declared at']
run: {seed: 1, seeds: 4, actions: none, check: "Q1,Q13,Q14,R4", time: 25s, rate: 60, clients: 9, nodes: 9, set: "retention=10s,clock-step=1s"}
faults:
  - {kind: manual, form: request, at: 100ms, nodes: [b1], request: '{"type":"lead","group":"D","node":"c1"}'}
  - {kind: partition, form: one-way, at: 1s, for: 5s, links: [a1>b1, a1>b2, a1>b3, a2>b1, a2>b2, a2>b3, a3>b1, a3>b2, a3>b3]}
  - {kind: slow, types: [relay.takeover, relay.revoke], quality: {delay: 17s}, at: 1s, for: 23s}
  - {kind: manual, form: request, at: 3s, nodes: [b2], request: '{"type":"promote","home":"A","to":"B"}'}
measured: {hits: 20, runs: 20, plan: 575fd901}
