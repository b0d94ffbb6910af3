# Defragmentation commits the pending writes to the database without the index of the last applied entry.
# A member that crashes before its next commit applies those writes again, and its revisions then differ from the others'.
# This is https://github.com/etcd-io/etcd/pull/14685.
# symptom: position \d+ has two states|stayed at position \d+ .* while etcd1 was at position
# control: etcd=3.7.5
format: 1
lab: compose-etcd
promise: A1 replicas-agree
compose: [../compose.yaml, ../admin.yaml, ../every-node.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 4, time: 4s, on: sim, set: etcd=3.5.3}
faults:
  - {kind: kill, nodes: [etcd1], at: 500ms, for: 1s, step: {name: "rename=snap/db", within: 2s}}
  - {kind: defragment, nodes: [etcd1], at: 1s}
