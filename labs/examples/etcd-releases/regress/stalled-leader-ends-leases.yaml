# A leader whose fsync stalls keeps managing leases after its successor is elected. It reports the successor's new leases as
# not found, and revokes leases that clients renew at the successor. This is https://github.com/etcd-io/etcd/issues/15247.
# symptom: expired early
# control: etcd=3.7.5
format: 1
lab: compose-etcd
promise: C1 leases-last
broke: 2026-12-26, lab 1.0.0
compose: [../compose.yaml, ../ttl.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 4, time: 6s, rate: 50, clients: 9, on: sim, set: etcd=3.5.3}
faults:
  - {kind: disk, form: slow, at: 3.144s, for: 2.856s, role: leader, wait: 1.86s, damage: {form: slow, delay: 8s}}
