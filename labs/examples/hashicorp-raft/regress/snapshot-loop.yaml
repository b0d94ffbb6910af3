# hashicorp/raft issue 697. The old leader has uncommitted entries, and the new leader takes a snapshot at the index of one.
# The old leader installs the snapshot but keeps its conflicting entry, so it rejects the next entries and gets the snapshot again.
# recover_within is short because the loop costs much CPU time.
# symptom: n1 stayed at position \d+
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml]
promise: R2 all-recover
open: v1.8.0 keeps conflicting entries when it installs a snapshot
signature: [R2]
run: {on: sim, seed: 1, seeds: 6, time: 6s, rate: 100, clients: 30, set: "trailing_logs=5,snapshot_threshold=8192,recover_within=2s"}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: partition, nodes: [n3], at: 0.8s, for: 0.3s} # n3 falls behind, so n2 is the next leader
  - {kind: partition, nodes: [n1], at: 1s, for: 5s}
  - {kind: snapshot, nodes: [n2], at: 1s, for: 1s, step: {name: "log=entering leader state", after: 90ms, within: 5s}}
