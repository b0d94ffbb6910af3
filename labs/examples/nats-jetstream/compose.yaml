x-nats: &nats
  image: ${NATS_IMAGE:-nats:${nats:-2.15.3}}
  x-lab-go: {package: github.com/nats-io/nats-server/v2, dir: "${nats:-2.15.3}"}
  configs: [{source: nats, target: /etc/nats.conf}]

services:
  n1: {<<: *nats, command: --config /etc/nats.conf --name n1, volumes: ["n1:/data"]}
  n2: {<<: *nats, command: --config /etc/nats.conf --name n2, volumes: ["n2:/data"]}
  n3: {<<: *nats, command: --config /etc/nats.conf --name n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

configs:
  nats:
    content: |
      debug: ${debug:-false}
      http_port: 8222
      jetstream {
        store_dir: /data
        sync_interval: "${sync_interval:-2m}"${max_catchup:+, max_outstanding_catchup: $max_catchup}
      }
      cluster {
        name: lab
        port: 6222
        routes: [${routes:-"nats://n1:6222", "nats://n2:6222", "nats://n3:6222"}]
      }
      # Administrative operations on the metadata group need a user of the system account.
      accounts { SYS { users: [{user: admin, password: admin}] } }
      system_account: SYS

x-lab:
  workload: set
  consistency: exactly-once # not strong, because a consumer may read from a replica that lags
  client: ./2.15.3/client
  rate: 50
  set:
    nats: 2.15.3      # or 2.10.22, or 2.10.23: the folder of the release's module
    sync_interval: 2m # the server's default; always: fsync before each acknowledgement
    debug: "false"    # true: the servers also log the steps of Raft
    message_ids: "true" # false: JetStream may store a message twice, as in reports/rejected-update-applied.md
    max_catchup: ""   # empty: the server's default, 64 MB
  knobs:
    max_catchup: {min: 1KB, max: 65536KB} # unacknowledged bytes that a leader sends to replicas that catch up
