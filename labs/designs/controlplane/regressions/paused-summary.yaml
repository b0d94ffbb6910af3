# Controllers are paused while region A is cut off. The age of their summary of that region must include the pause.
format: 1
lab: control-plane
promise: H17 summaries-show-age
run: {seed: 1, seeds: 2, time: 20s}
faults:
  - {kind: partition, form: region, nodes: [a1, a2, a3, am1, am2, am3, am4], at: 1s, for: 18s}
  - {kind: pause, nodes: [b1, c2], at: 4s, for: 6s}
measured: {hits: 20, runs: 20, plan: 7dbf9985}
