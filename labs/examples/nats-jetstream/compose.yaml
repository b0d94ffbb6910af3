x-nats: &nats
  image: ${NATS_IMAGE:-nats:2.15.3}
  x-lab-go: github.com/nats-io/nats-server/v2
  configs: [{source: nats, target: /etc/nats.conf}]

services:
  n1: {<<: *nats, command: --config /etc/nats.conf --name n1, volumes: ["n1:/data"]}
  n2: {<<: *nats, command: --config /etc/nats.conf --name n2, volumes: ["n2:/data"]}
  n3: {<<: *nats, command: --config /etc/nats.conf --name n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

configs:
  nats:
    content: |
      jetstream {
        store_dir: /data
        sync_interval: "${sync_interval:-2m}"
      }
      cluster {
        name: lab
        port: 6222
        routes: ["nats://n1:6222", "nats://n2:6222", "nats://n3:6222"]
      }

x-lab:
  workload: set
  client: ./client
  rate: 50
  set: {sync_interval: 2m} # the server's default; always: fsync before each acknowledgement
