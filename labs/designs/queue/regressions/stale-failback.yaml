# Region B takes over while A is cut off. A's operator then requests the failback, which must not get "done" from A's old
# copy of the directory.
format: 1
lab: queue
promise: Q26 planned-promotion
run: {seed: 1, seeds: 11, time: 14s, rate: 60, clients: 9}
faults:
  - {kind: partition, form: region, nodes: [a1, a2, a3], at: 2s, for: 11s}
measured: {hits: 20, runs: 40, plan: a93bdbfe}
