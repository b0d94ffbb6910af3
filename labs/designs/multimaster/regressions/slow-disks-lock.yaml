# Every fsync takes 130 ms, so transactions time out between their votes. Their locks outlast the usual limit.
format: 1
lab: multi-master
promise: O9 bounded-blocking
run: {seed: 1, seeds: 30, time: 20s}
faults:
  - {kind: disk, form: slow, at: 1s, for: 19s, nodes: [a1, a2, a3, b1, b2, b3, c1, c2, c3], damage: {form: slow, delay: 130ms}}
measured: {hits: 7, runs: 42, plan: a7b22d56}
