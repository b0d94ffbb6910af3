# A worker reaches only one storage node. The job must go on without that worker, or no checkpoint completes.
format: 1
lab: training
promise: G5 little-redone
run: {seed: 1, seeds: 3, actions: none, time: 20s, rate: 20, clients: 9, nodes: 18}
faults:
  - {kind: partition, form: link, at: 4s, for: 15s, links: [x1>sx, x1>sy]}
measured: {hits: 20, runs: 20, plan: 26fb02ab}
