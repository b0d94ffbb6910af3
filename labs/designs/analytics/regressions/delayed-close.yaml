# A paused node holds an attempt of an early close, whose retry succeeds. That attempt must not close a later window.
format: 1
lab: private-analytics
promise: P10 windows-end
run: {seed: 1, seeds: 3, actions: none, time: 30s, rate: 30, clients: 18, nodes: 9}
faults:
  - {kind: pause, at: 1s, for: 28s, nodes: [c1]}
  - {kind: ops, form: close, at: 3s, for: 2s, group: C}
measured: {hits: 20, runs: 20, plan: 90a0794f}
