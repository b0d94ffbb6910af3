# The first two nodes of the edge clients in EU are cut off from the majority, so the third gets a request too late.
format: 1
lab: settlement
promise: A8 progress
run: {seed: 1, seeds: 4, actions: none, time: 2m, rate: 30}
faults:
  - {kind: partition, at: 1s, for: 118s, nodes: [l1, l2, router-eu]}
measured: {hits: 20, runs: 23, plan: 74ba6e77}
