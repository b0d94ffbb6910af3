x-patroni: &patroni
  image: ${PATRONI_IMAGE:-patroni-standin}
  user: postgres
  command:
    - sh
    - -c
    - |
      export PATRONI_NAME=$$HOSTNAME PATH=$$(echo /usr/lib/postgresql/*/bin):$$PATH
      export PATRONI_RESTAPI_CONNECT_ADDRESS=$$HOSTNAME:8008 PATRONI_POSTGRESQL_CONNECT_ADDRESS=$$HOSTNAME:5432
      exec patroni /etc/patroni.yaml
  init: true
  configs: [{source: patroni, target: /etc/patroni.yaml}]
  volumes: [/var/lib/postgresql]
  depends_on: [etcd]

services:
  etcd:
    image: ${PATRONI_IMAGE:-patroni-standin}
    command: etcd --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd:2379
    volumes: [/data]
  pg1: {<<: *patroni, hostname: pg1}
  pg2: {<<: *patroni, hostname: pg2}
  pg3: {<<: *patroni, hostname: pg3}

configs:
  patroni:
    content: |
      scope: main
      etcd3: {host: "etcd:2379"}
      restapi: {listen: "0.0.0.0:8008"}
      bootstrap:
        dcs:
          synchronous_mode: ${synchronous_mode:-false}
          # With the defaults (30, 10 and 10 seconds), a failover takes longer than one of lab's faults.
          ttl: 8
          loop_wait: 2
          retry_timeout: 3
          postgresql: {use_pg_rewind: true}
        initdb: [data-checksums, {wal-segsize: "1"}]
      postgresql:
        listen: 0.0.0.0:5432
        data_dir: /var/lib/postgresql/data
        basebackup: {checkpoint: fast}
        parameters:
          unix_socket_directories: /tmp
          shared_buffers: ${shared_buffers:-128MB}
          wal_buffers: ${wal_buffers:-1MB}
          checkpoint_timeout: ${checkpoint_timeout:-300s}
          max_wal_size: ${max_wal_size:-64MB}
        pg_hba: [local all all trust, host all all samenet trust, host replication all samenet trust]
        authentication:
          superuser: {username: postgres}
          replication: {username: replicator}

x-lab:
  workload: set
  consistency: exactly-once # each insert commits at most once; not strong, because a replica may lag
  client: client.py
  rate: 50
  set: {synchronous_mode: "false", shared_buffers: "", wal_buffers: "", checkpoint_timeout: "", max_wal_size: ""}
  knobs: # an empty knob gives the value that initdb chooses for segments of 1 MB
    shared_buffers: {min: 1MB, max: 128MB}
    wal_buffers: {min: 32kB, max: 1024kB}
    checkpoint_timeout: {min: 30s, max: 300s}
    max_wal_size: {min: 2MB, max: 64MB}
  nodes: [pg1, pg2, pg3]
  start_within: 10m # initdb and the base backups are slow on a busy machine
  recover_within: 1m
