# Lost append responses delay the commit of a snapshot's expiry.
format: 1
lab: lakehouse
promise: T16 expires-on-time
run: {seed: 1, seeds: 4, time: 45s, rate: 3, clients: 3}
faults:
  - {kind: loss, form: all, at: 25s, for: 14s, nodes: [ka, kb, kc], quality: {loss_per_mille: 1000}, types: [raft.MsgAppResp]}
measured: {hits: 20, runs: 23, plan: 9396b70a}
