# C1 leases-last: lease 6364601633181557309 expired early: the renewal #324 at etcd1 started at 7.760 s and was acknowledged, but the renewal #343 at etcd2 found the lease gone 0.517 s later; the TTL is 3s; etcd2 answered the renew (#343) at 8.277 s, 0.28 s after disk of etcd2 ended
# operation 324: c1 to etcd1 at 7.760 s: {"type":"renew","key":18,"id":"6364601633181557309","ttl":3}, ok at 7.763 s: acknowledged
# operation 343: c5 to etcd2 at 8.273 s: {"type":"renew","key":18,"id":"6364601633181557309","ttl":3}, ok at 8.277 s: {"type":"refused","ok":false}
# fault from 5.144 s to 8.000 s: disk:slow on etcd2
# A fault's "at" counts from the end of the 2s warm-up: "at: 3.144s" is 5.144 s in the run.
format: 1
lab: compose-etcd
promise: C1 leases-last
broke: 2026-12-26, lab 1.0.0, commit unknown
compose: [../compose.yaml, ../ttl.yaml]
run: {seed: 1, seeds: 4, time: 6s, rate: 50, clients: 9, on: sim, set: etcd=3.5.2}
faults:
  - {kind: disk, form: slow, at: 3.144s, for: 2.856s, role: leader, wait: 1.86s, damage: {form: slow, delay: 8s}}
