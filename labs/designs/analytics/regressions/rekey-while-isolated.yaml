# An isolated node announces its new key only after the heal. Keys that clients fetched until then are rightly refused.
# The second rekey makes the clients fetch keys during the partition.
format: 1
lab: private-analytics
promise: P3 people-plus-noise
run: {seed: 1, seeds: 3, actions: none, time: 50s, rate: 30, clients: 18, nodes: 9}
faults:
  - {kind: partition, form: one-node, at: 7s, for: 30s, nodes: [c1]}
  - {kind: ops, form: rekey, at: 8s, for: 1s, nodes: [c1], group: c1}
  - {kind: ops, form: rekey, at: 9s, for: 1s, nodes: [c3], group: c3}
measured: {hits: 20, runs: 20, plan: cfddea19}
