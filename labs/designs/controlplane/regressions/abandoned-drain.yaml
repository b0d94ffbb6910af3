# An administrator ends a drain before the machine is empty. Its repair must not go on, and then count as a failure.
format: 1
lab: control-plane
promise: H21 repairs-are-real
run: {seed: 1, seeds: 16, time: 15s}
faults:
  - {kind: ops, form: drain, group: A, nodes: [am1], at: 2200ms, for: 1200ms, operator: abandons}
  - {kind: ops, form: drain, group: B, nodes: [bm2], at: 3200ms, for: 1200ms, operator: abandons}
  - {kind: ops, form: drain, group: C, nodes: [cm4], at: 4200ms, for: 1200ms, operator: abandons}
measured: {hits: 10, runs: 39, plan: c1cbdaa5}
