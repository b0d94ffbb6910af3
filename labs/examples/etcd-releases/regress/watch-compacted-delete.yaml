# A compaction at the revision of a delete removes that delete. A watch from that revision then skips the delete, and
# reports no compaction. No fault is needed. This is https://github.com/etcd-io/etcd/issues/18089.
# symptom: skipped an event: delete\(.* reported no compaction
# control: etcd=3.7.5
format: 1
lab: compose-etcd
promise: C2 no-gaps
broke: 2026-12-26, lab 1.0.0
compose: [../compose.yaml, ../watch.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 2, seeds: 7, time: 2s, rate: 33, clients: 6, on: sim, set: etcd=3.5.3}
faults: []
