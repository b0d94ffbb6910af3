# Lost append responses delay a new leader's first commit. A snapshot's expiry counts from that commit, not from the election.
format: 1
lab: lakehouse
promise: T16 expires-on-time
measured: {hits: 8, runs: 8, plan: 2bbe69dc}
run: {seed: 66, seeds: 4, time: 17s, rate: 3, clients: 3, nodes: 12, set: raft-election-timeout=1s}
faults:
  - {kind: ops, form: transfer, at: 2s, for: 213ms, nodes: [kc], group: catalog, operator: abandons}
  - {kind: power-loss, form: one, at: 7.213s, for: 884.467ms, step: {name: relay.hand_over, nth: 1, on: receiver, within: 700ms}}
  - {kind: ops, form: transfer, at: 7.213s, for: 18ms, nodes: [kb], group: catalog, operator: abandons}
  - {kind: loss, form: all, at: 9.283499s, for: 7.716501s, nodes: [ka, oa1, oa2, ea, kb, ob1, ob2, eb, kc, oc1, oc2, ec], quality: {loss_per_mille: 1000}, types: [raft.MsgAppResp], step: {name: raft.MsgAppResp, nth: 1, within: 1.4s}}
