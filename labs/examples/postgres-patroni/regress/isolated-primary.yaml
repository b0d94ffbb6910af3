# By default, Patroni replicates asynchronously. A primary that is cut off keeps committing until it gives up on etcd.
# A replica is promoted, and pg_rewind then removes those transactions from the old primary.
# symptom: acknowledged writes were lost; .* during partition of pg\d
# control: synchronous_mode=true
format: 1
lab: compose-postgres-patroni
promise: W1 no-lost-writes
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 2, time: 24s}
faults:
  - {kind: partition, role: leader, at: 2s, for: 20s}
