# Slow disks delay the commit of a snapshot's expiry.
format: 1
lab: lakehouse
promise: T16 expires-on-time
run: {seed: 1, seeds: 4, time: 45s, rate: 3, clients: 3}
faults:
  - {kind: disk, form: slow, at: 25s, for: 14s, nodes: [ka, kb, kc], damage: {form: slow, delay: 5s}}
measured: {hits: 20, runs: 20, plan: 4287d124}
