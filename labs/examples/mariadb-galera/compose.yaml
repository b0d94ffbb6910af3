x-mariadb: &mariadb
  image: ${MARIADB_IMAGE:-mariadb:10.11}
  user: mysql
  entrypoint: [sh, /start.sh]
  command: >
    --innodb-flush-log-at-trx-commit=${innodb_flush_log_at_trx_commit:-0}
    ${buffer_pool:+--innodb-buffer-pool-size=$buffer_pool}
    ${gcache:+--wsrep-provider-options=gcache.size=$gcache}
  init: true
  restart: on-failure # a node exits if it finds no cluster, or if its state transfer fails
  volumes:
    - /var/lib/mysql
    - ./start.sh:/start.sh:ro
    - ./position.sh:/position.sh:ro
    - ./galera.cnf:/etc/galera.cnf:ro
  healthcheck:
    test: mariadb --host 127.0.0.1 --user lab --execute "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -q Synced
    interval: 1s
    retries: 300

services:
  db1: {<<: *mariadb, environment: {FIRST: "true"}}
  db2: {<<: *mariadb, depends_on: {db1: {condition: service_healthy}}}
  db3: {<<: *mariadb, depends_on: {db1: {condition: service_healthy}}}

x-lab:
  workload: set
  client: client.py
  rate: 50
  set: {innodb_flush_log_at_trx_commit: "0", buffer_pool: "", gcache: ""} # an empty knob adds no argument
  knobs:
    buffer_pool: {min: 8M, max: 128M}
    gcache: {min: 1M, max: 8M} # a node that has missed more needs a full state transfer
  start_within: 10m # the state transfers are slow on a busy machine
  recover_within: 1m
  roles:
    db: [db1, db2, db3]
  exits:
    db: # Galera aborts a node whose state transfer is interrupted
      - Will never receive state. Need to abort.
      - State transfer request failed unrecoverably
      - Receiving IST failed, node restart required
      - State transfer cannot be completed, need to abort.
  repairs:
    bootstrap: # from the node with the most transactions
      on: db
      when: unavailable
      rank: "echo -1; sh /position.sh | cut -d: -f2"
      exec: touch /var/lib/mysql/bootstrap
