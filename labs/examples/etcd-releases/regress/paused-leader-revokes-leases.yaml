# A leader that resumes after a pause finds its leases expired, and proposes to revoke them before it steps down.
# Its successor commits those proposals, although clients have just renewed the leases there.
# See ../reports/paused-leader-revokes-leases.md.
# symptom: expired early
format: 1
lab: compose-etcd
promise: C1 leases-last
broke: 2026-12-26, lab 1.0.0
open: etcd 3.7.5 has the bug
signature: [C1/*]
compose: [../compose.yaml, ../ttl.yaml]
run: {seed: 1, seeds: 6, time: 5s, on: sim}
faults:
  - {kind: pause, role: leader, at: 0s, for: 4s}
