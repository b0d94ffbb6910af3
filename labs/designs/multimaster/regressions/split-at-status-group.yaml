# A split would give a range the name of a status group, and take over its messages.
format: 1
lab: multi-master
promise: O11 analytics-replica
run: {seed: 1, seeds: 3, actions: none, check: "O11,R4", time: 2s, rate: 30, clients: 9, nodes: 9}
faults:
  - {kind: manual, form: request, at: 200ms, nodes: [c1], request: '{"type":"split","at":"S1"}'}
measured: {hits: 20, runs: 20, plan: 6b56e804}
