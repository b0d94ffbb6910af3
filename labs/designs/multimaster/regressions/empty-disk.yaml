# a2 loses its disk twice, and is not told so. Each time it must rejoin under a new Raft id.
format: 1
lab: multi-master
promise: O23 votes-are-kept
run: {seed: 1, seeds: 3, actions: none, time: 16s, rate: 40}
faults:
  - {kind: wipe, at: 1s, for: 500ms, nodes: [a2]}
  - {kind: wipe, at: 13s, for: 500ms, nodes: [a2]}
measured: {hits: 20, runs: 20, plan: dfe0ecfb}
