# A kill leaves a compaction's record in MANIFEST unsynced. The next Open reads the record and removes the old tables, but
# does not sync MANIFEST. A power loss then undoes the record, and every later Open fails. The first stop only flushes a table.
# Real ext4 loses the record only if it reaches a 4 KiB boundary. The strict model can lose any record.
# The last kills restart the server, because an empty log file fails one Open: see badger-empty-memtable.yaml.
# symptom: no read succeeded in the .* after the last heal .* connection refused
format: 1
lab: compose-go-libraries
compose: [../compose.yaml]
promise: R1 recovers
open: Badger v4.9.6 removes tables in Open before it syncs MANIFEST
signature: [R1/*]
run: {on: sim, seed: 1, seeds: 8, time: 12s, check: R1, disk-model: strict, set: level_zero_tables=1}
faults:
  - {kind: kill, nodes: [db], at: 500ms, for: 500ms, graceful: true}
  - {kind: kill, nodes: [db], at: 1001ms, for: 10ms, when: "after write:data/MANIFEST in badger.levelsController.runCompactDef"}
  - {kind: power-loss, nodes: [db], at: 1012ms, for: 10ms, when: "before write:data/MANIFEST or 100ms"}
  - {kind: kill, nodes: [db], at: 2s, for: 10ms}
  - {kind: kill, nodes: [db], at: 3s, for: 10ms}
