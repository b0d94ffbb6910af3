# The old leader has more uncommitted entries than trailing_logs, and takes a snapshot while it is cut off. That removes the last
# entry that it shares with the new leader. It then rejects every AppendEntries, because it cannot find the previous entry.
# symptom: n1 stayed at position \d+
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml]
promise: R2 all-recover
open: v1.8.0 does not compare the previous entry with the follower's snapshot if the log is longer than the snapshot
signature: [R2]
run: {on: sim, seed: 1, seeds: 4, time: 6s, clients: 30, set: "trailing_logs=2,snapshot_threshold=8192"}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: partition, nodes: [n1], at: 1s, for: 5s}
  - {kind: snapshot, nodes: [n1], at: 3s}
