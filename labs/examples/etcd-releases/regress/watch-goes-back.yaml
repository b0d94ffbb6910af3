# A member that restores a snapshot rewinds each open watch to its first revision. The watch repeats events, or reports a
# compaction that it had already passed. The restart of etcd2 and etcd3 shortens their logs, so that etcd1 needs a snapshot.
# This is https://github.com/etcd-io/etcd/issues/15271.
# symptom: the feed went back|reported a compaction, but the highest compaction
# control: etcd=3.7.5
format: 1
lab: compose-etcd
compose: [../compose.yaml, ../watch.yaml, ../no-compaction.yaml, ../snapshots.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 4, time: 8s, on: sim, set: etcd=3.5.3}
faults:
  - {kind: partition, nodes: [etcd1], at: 0s, for: 4500ms}
  - {kind: kill, nodes: [etcd2, etcd3], at: 4s, for: 200ms}
