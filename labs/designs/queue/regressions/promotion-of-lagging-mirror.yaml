# Region C hears nothing from a1, which leads two groups, so those mirrors fall over 3 s behind. A planned promotion then
# stopped waiting for them and cut the log, although a2 and a3 answered.
format: 1
lab: queue
promise: Q26 planned-promotion
run: {seed: 1, seeds: 3, actions: none, time: 14s, rate: 60, clients: 9, nodes: 9}
faults:
  - {kind: partition, form: one-way, at: 1s, for: 10s, links: [a1>c1, a1>c2, a1>c3]}
  - {kind: ops, form: promote, group: A, nodes: [c1], at: 5s, for: 8s}
measured: {hits: 20, runs: 20, plan: "92960058"}
