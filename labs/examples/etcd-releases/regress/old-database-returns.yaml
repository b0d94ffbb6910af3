# A member renames a received snapshot over its database without syncing the directory, and then writes the snapshot's index
# into the old database. If a power loss undoes the rename, the member treats the old database as current and lacks writes.
# See ../reports/old-database-returns.md.
# symptom: etcd1 lacks the value in all of its \d+ reads
format: 1
lab: compose-etcd
promise: C1 valid-reads
open: etcd 3.7.5 has the bug
signature: [C1/*, W1/*, A1/*]
compose: [../compose.yaml, ../snapshots.yaml]
run: {seed: 1, seeds: 10, time: 7s, on: sim}
faults:
  - {kind: partition, nodes: [etcd1], at: 0s, for: 3500ms}
  - {kind: power-loss, nodes: [etcd1], at: 3500ms, for: 500ms, step: {name: "log=closed old backend file", within: 3s}}
