# A cluster of one member acknowledges a write before the write is in its log, so a crash loses the write.
# A slow disk widens the window. This is https://github.com/etcd-io/etcd/issues/14370.
# symptom: was acknowledged, but is missing from .* and every later read
# control: etcd=3.7.5
format: 1
lab: compose-etcd
promise: C1 valid-reads
compose: [../compose.yaml, ../one-member.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 6, time: 3s, on: sim, set: etcd=3.5.3}
faults:
  - {kind: disk, form: slow, nodes: [etcd1], at: 700ms, for: 1s, damage: {form: slow, delay: 1s}}
  - {kind: power-loss, nodes: [etcd1], at: 1s, for: 1s}
