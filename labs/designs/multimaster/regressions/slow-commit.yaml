# Appends are lost for 25 s while heartbeats arrive, so leaders keep their terms but commit nothing. They must not crash.
format: 1
lab: multi-master
promise: R1 recovers
run: {seed: 1, seeds: 3, actions: none, time: 30s, rate: 60, clients: 9, nodes: 9}
faults:
  - {kind: loss, types: [raft.MsgApp], quality: {loss_per_mille: 1000}, at: 1s, for: 25s}
measured: {hits: 20, runs: 20, plan: 4d9049c6}
