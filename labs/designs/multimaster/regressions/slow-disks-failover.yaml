# A leader crashes while every fsync takes 400 ms. The election outlasts the usual time for a failover.
format: 1
lab: multi-master
promise: O9 bounded-blocking
run: {seed: 1, seeds: 14, time: 30s}
faults:
  - {kind: disk, form: slow, at: 1s, for: 28s, nodes: [a1, a2, a3, b1, b2, b3, c1, c2, c3], damage: {form: slow, delay: 400ms}}
  - {kind: kill, at: 10s, for: 18s, nodes: [a1]}
measured: {hits: 12, runs: 26, plan: b7835adc}
