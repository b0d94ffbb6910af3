services:
  primary:
    image: ${POSTGRES_IMAGE:-postgres:15}
    # With "local", a commit does not wait for the replica. With "on", it does.
    command: >
      postgres -c synchronous_standby_names=* -c synchronous_commit=${synchronous_commit:-local}
      ${shared_buffers:+-c shared_buffers=$shared_buffers} ${wal_buffers:+-c wal_buffers=$wal_buffers}
      ${checkpoint_timeout:+-c checkpoint_timeout=$checkpoint_timeout}
    environment:
      POSTGRES_HOST_AUTH_METHOD: trust
      PGDATA: &data /var/lib/postgresql/pgdata # the default changed in version 18
    volumes:
      - primary:/var/lib/postgresql
      - ./allow-replication.sh:/docker-entrypoint-initdb.d/allow-replication.sh:ro
    healthcheck: &ready
      test: pg_isready --host 127.0.0.1 --username postgres
      interval: 2s
      retries: 90

  replica:
    image: ${POSTGRES_IMAGE:-postgres:15}
    user: postgres
    environment: {PGDATA: *data}
    command:
      - sh
      - -ec
      - |
        [ -s $$PGDATA/PG_VERSION ] || pg_basebackup --host primary --write-recovery-conf --checkpoint fast -D $$PGDATA
        chmod 700 $$PGDATA
        exec postgres${shared_buffers:+ -c shared_buffers=$shared_buffers}
    volumes:
      - replica:/var/lib/postgresql
    healthcheck: *ready
    depends_on:
      primary: {condition: service_healthy}

volumes: {primary: {}, replica: {}}

x-lab:
  workload: set
  consistency: exactly-once # each insert commits at most once; not strong, because the replica may lag
  client: client.py
  # An empty knob leaves PostgreSQL's default. The size of the WAL does not vary, because the replica has no slot.
  set: {synchronous_commit: local, shared_buffers: "", wal_buffers: "", checkpoint_timeout: ""}
  knobs:
    shared_buffers: {min: 1MB, max: 128MB}
    wal_buffers: {min: 32kB, max: 4096kB}
    checkpoint_timeout: {min: 30s, max: 300s}
  start_within: 10m # initdb and the base backup are slow on a busy machine
  faults:
    # The primary loses its link to the replica and then dies. An operator promotes the replica.
    failover:
      - {fault: partition, on: primary, for: 4s}
      - {after: 2s, fault: kill, on: primary, permanent: true}
      - {after: 3s, on: replica, exec: pg_ctl promote}
  repairs:
    # A crash during start-up can leave a lock file without a process id, and PostgreSQL then refuses to start.
    remove-locks: {on: [primary, replica], exec: "rm -f $$PGDATA/postmaster.pid /var/run/postgresql/.s.PGSQL.5432.lock"}
