# Region A is cut off, so gateways search for its leaders. After the heal, they must not try its seven spares in turn.
format: 1
lab: multi-master
promise: O19 waits-for-locks-alone
run: {seed: 1, seeds: 8, time: 8s, nodes: 30}
faults:
  - {kind: partition, form: region, at: 2s, for: 6s, nodes: [a1, a2, a3, a4, a5, a6, a7, a8, a9, a10]}
measured: {hits: 20, runs: 31, plan: 33f72165}
