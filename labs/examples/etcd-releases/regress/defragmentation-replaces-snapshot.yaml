# A member defragments its old database while it applies a snapshot, and renames the result over the new database.
# The member then writes to a deleted file. At its next start, it finds the old database and panics.
# The restart of etcd2 and etcd3 shortens their logs, so that etcd1 needs a snapshot. The slow disk widens the race.
# This is https://github.com/etcd-io/etcd/issues/20271.
# symptom: failed to recover v3 backend from snapshot|Page expected to be
# control: etcd=3.7.5
format: 1
lab: compose-etcd
compose: [../compose.yaml, ../admin.yaml, ../snapshots.yaml, ../every-node.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 4, time: 9s, on: sim, set: etcd=3.6.4}
faults:
  - {kind: partition, nodes: [etcd1], at: 0s, for: 4500ms}
  - {kind: kill, nodes: [etcd2, etcd3], at: 4s, for: 200ms}
  - {kind: disk, form: slow, nodes: [etcd1], at: 4500ms, for: 2500ms, damage: {form: slow, delay: 30ms}}
  - {kind: defragment, nodes: [etcd1], at: 4500ms, step: {name: "log=applying snapshot", within: 3s}}
  - {kind: kill, nodes: [etcd1], at: 8s, for: 200ms}
