# A paused provider holds a create call for over 15 s. Its instance must count against the spending limit once it exists.
format: 1
lab: multi-cloud
promise: M17 log-is-sound
run: {seed: 1, seeds: 4, time: 60s}
faults:
  - {kind: pause, nodes: [aws], at: 1s, for: 18s}
  - {kind: pause, nodes: [aws], at: 21s, for: 18s}
  - {kind: pause, nodes: [aws], at: 41s, for: 18s}
measured: {hits: 20, runs: 20, plan: 1000cfcc}
