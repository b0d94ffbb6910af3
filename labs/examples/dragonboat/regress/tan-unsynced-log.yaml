# A node is killed between an append and its fsync. At the restart, Tan saves a durable index of that record, but it never
# syncs the old log file. A later power loss removes the record, and the node panics at every start.
# symptom: panic: (gap found between|invalid chunk|.*entry unavailable|.*failed to get term)
# control: logdb=pebble
format: 1
lab: compose-dragonboat
compose: [../compose.yaml]
open: in dragonboat 076c7f6497dc, Tan does not sync the log from which it rebuilds an index
signature: [crash/*, R1/*]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 4, time: 3s, set: "logdb=tan,snapshot_entries=0"}
faults:
  - {kind: kill, nodes: [n1], at: 500ms, for: 300ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 2s, for: 300ms}
