# FileSnapshotStore syncs a snapshot's two files and the parent directory, but not the snapshot's own directory. The node then
# compacts its log. If a power loss removes the files, the node cannot start again.
# This needs the strict disk model. See ../reports/lost-snapshot-files.md.
# symptom: panic: log not found|failed to load any existing snapshots
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml]
open: v1.8.0 does not sync the directory that holds a snapshot's files
signature: ["crash/raft.NewRaft: log not found", R1/unavailable]
run: {on: sim, seed: 1, seeds: 4, time: 7s, disk-model: strict}
faults:
  - {kind: power-loss, nodes: [n1, n2, n3], at: 5s, for: 500ms}
