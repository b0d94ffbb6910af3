# A paused machine passes on the request for wear long after the fault's end. The second machine then really wears out.
format: 1
lab: control-plane
promise: H7 foresees
run: {seed: 1, seeds: 2, time: 50s, rate: 30, clients: 9}
faults:
  - {kind: pause, nodes: [bm4], at: 1s, for: 35s}
  - {kind: ops, form: wear, group: B, nodes: [bm4, cm1], at: 2s, for: 2s}
measured: {hits: 20, runs: 20, plan: ae48dcc3}
