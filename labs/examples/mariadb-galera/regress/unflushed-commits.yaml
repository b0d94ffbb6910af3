# With innodb_flush_log_at_trx_commit=0, a node acknowledges a commit before any node has flushed it to InnoDB's log.
# If all nodes lose power at once, the cluster recovers without its last commits (MDEV-38974).
# The power loss alone often suffices. The slow disks keep the next periodic flush from saving those commits by chance.
# symptom: acknowledged writes were lost; .* of db1, db2 and db3
# control: innodb_flush_log_at_trx_commit=1
format: 1
lab: compose-mariadb-galera
promise: W1 no-lost-writes
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 2, time: 8s}
faults:
  - {kind: disk, form: slow, nodes: [db1, db2, db3], at: 2s, for: 3s, damage: {form: slow, delay: 3s}}
  - {kind: power-loss, form: all, nodes: [db1, db2, db3], at: 4s, for: 2s}
