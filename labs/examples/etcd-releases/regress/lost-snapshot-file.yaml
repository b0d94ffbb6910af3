# A member records a received snapshot in its log without syncing the folder that holds the snapshot's files.
# If a power loss removes those files, the member panics at every start; the message depends on which files are missing.
# The restart of etcd2 and etcd3 shortens their logs, so that etcd1 needs a snapshot.
# This is https://github.com/etcd-io/etcd/issues/22340.
# symptom: failed to recover v3 backend from snapshot|state\.commit \d+ is out of range|failed to read WAL
# control: etcd=3.7.5
format: 1
lab: compose-etcd
compose: [../compose.yaml, ../snapshots.yaml, ../strict-disk.yaml, ../every-node.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 8, seeds: 4, time: 8s, on: sim, disk-model: strict, set: etcd=3.5.3}
faults:
  - {kind: partition, nodes: [etcd1], at: 0s, for: 4500ms}
  - {kind: kill, nodes: [etcd2, etcd3], at: 4s, for: 200ms}
  - {kind: power-loss, nodes: [etcd1], at: 4500ms, for: 500ms, step: {name: "log=applied incoming Raft snapshot", within: 3s}}
