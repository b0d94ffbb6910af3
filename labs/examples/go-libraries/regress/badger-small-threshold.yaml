# Badger ends each transaction with a marker whose value is the commit timestamp in decimal. If that value reaches
# ValueThreshold, the write-ahead log holds a pointer in its place. Recovery cannot parse the pointer, and drops the rest of the log.
# symptom: acknowledged writes were lost
# control: value_threshold=32
format: 1
lab: compose-go-libraries
compose: [../compose.yaml]
promise: W1 no-lost-writes
open: Badger v4.9.6 moves the end marker of a transaction to the value log
signature: [W1/lost]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 2, time: 3s, check: W1, set: value_threshold=1}
faults:
  - {kind: kill, nodes: [db], at: 1s, for: 100ms}
