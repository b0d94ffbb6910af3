x-etcd: &etcd
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v3.5.17}
  environment:
    - ETCD_DATA_DIR=/data/etcd
    - ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
    - ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
    - ETCD_INITIAL_CLUSTER=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    # An empty knob leaves its variable unset, so etcd uses its default.
    - ETCD_SNAPSHOT_COUNT${snapshot_count:+=$snapshot_count}
    - ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES${catchup_entries:+=$catchup_entries} # 3.5 and 3.6
    - ETCD_BACKEND_BATCH_LIMIT${batch_limit:+=$batch_limit}
    - ETCD_BACKEND_BATCH_INTERVAL${batch_interval:+=$batch_interval}

services:
  etcd1:
    <<: *etcd
    command: >
      etcd --name etcd1 --advertise-client-urls http://etcd1:2379
      --initial-advertise-peer-urls http://etcd1:2380
    volumes: ["etcd1:/data"]
  etcd2:
    <<: *etcd
    command: >
      etcd --name etcd2 --advertise-client-urls http://etcd2:2379
      --initial-advertise-peer-urls http://etcd2:2380
    volumes: ["etcd2:/data"]
  etcd3:
    <<: *etcd
    command: >
      etcd --name etcd3 --advertise-client-urls http://etcd3:2379
      --initial-advertise-peer-urls http://etcd3:2380
    volumes: ["etcd3:/data"]

volumes: {etcd1: {}, etcd2: {}, etcd3: {}}

x-lab:
  workload: lin-kv
  client: client.go
  set:
    reads: linearizable # or serializable: any node answers from its own state
    snapshot_count: ""
    catchup_entries: ""
    batch_limit: ""
    batch_interval: ""
  knobs:
    snapshot_count: {min: 10, max: 10000} # entries between two snapshots
    catchup_entries: {min: 10, max: 5000} # entries that the log keeps after a snapshot
    batch_limit: {min: 1, max: 10000} # operations in one transaction of the database
    batch_interval: {min: 10ms, max: 1000ms} # time before that transaction commits
