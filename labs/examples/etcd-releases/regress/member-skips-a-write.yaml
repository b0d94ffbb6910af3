# A member advances the index of its last applied entry before it applies that entry, and a periodic commit can save the index
# in between. After a crash the member skips the entry, and permanently lacks a write that the other members have.
# This is https://github.com/etcd-io/etcd/issues/13766.
# symptom: lacks the value in all of its \d+ reads .* while the last read of|does not have it, although operation .* does; .* \d{3}\.\d+ s after
# control: etcd=3.5.3
format: 1
lab: compose-etcd
promise: C1 valid-reads
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 6, time: 9s, on: sim, set: etcd=3.5.2}
faults:
  - {kind: starve, nodes: [etcd1, etcd2, etcd3], at: 0s, for: 1500ms, starvation: {steps: 80, delay: 30ms, kill: true}}
  - {kind: starve, nodes: [etcd1, etcd2, etcd3], at: 3500ms, for: 1500ms, starvation: {steps: 80, delay: 30ms, kill: true}}
  - {kind: starve, nodes: [etcd1, etcd2, etcd3], at: 7s, for: 1500ms, starvation: {steps: 80, delay: 30ms, kill: true}}
