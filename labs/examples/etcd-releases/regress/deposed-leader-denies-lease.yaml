# A leader hands over to another member and is cut off before it learns of the new term. Until it steps down, it answers
# renewals from its own state, so it reports a lease that its successor has granted as not found.
# See ../reports/deposed-leader-denies-lease.md.
# symptom: expired early: the (grant|renewal) .* but the renewal .* found the lease gone
format: 1
lab: compose-etcd
promise: C1 leases-last
open: etcd 3.7.5 has the bug
signature: [C1/*, C2] # C2: another member then reports the lease as alive
compose: [../compose.yaml, ../ttl.yaml, ../admin.yaml]
run: {seed: 1, seeds: 8, time: 12s, rate: 150, on: sim}
faults:
  - {kind: move-leader, nodes: [etcd1], at: 0s}
  - {kind: partition, nodes: [etcd1], at: 2s, for: 2s, step: {name: "log=sends MsgTimeoutNow", after: 1ms, within: 2s}}
  - {kind: move-leader, nodes: [etcd2], at: 3s}
  - {kind: partition, nodes: [etcd2], at: 5500ms, for: 2s, step: {name: "log=sends MsgTimeoutNow", after: 1ms, within: 2s}}
  - {kind: move-leader, nodes: [etcd3], at: 6s}
  - {kind: partition, nodes: [etcd3], at: 8500ms, for: 2s, step: {name: "log=sends MsgTimeoutNow", after: 1ms, within: 2s}}
  - {kind: move-leader, nodes: [etcd1], at: 9s}
