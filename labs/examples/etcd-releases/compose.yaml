x-etcd: &etcd
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v${etcd:-3.7.5}}
  x-lab-go: {package: go.etcd.io/etcd/server/v3, dir: "${etcd:-3.7.5}"}
  environment:
    - ETCD_DATA_DIR=/data/etcd
    - ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
    - ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
    - ETCD_INITIAL_CLUSTER=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    # An empty knob leaves its variable unset, so etcd uses its default.
    - ETCD_SNAPSHOT_COUNT${snapshot_count:+=$snapshot_count}
    - ETCD_SNAPSHOT_CATCHUP_ENTRIES${catchup_entries:+=$catchup_entries} # 3.5 ignores it
    - ETCD_BACKEND_BATCH_LIMIT${batch_limit:+=$batch_limit}
    - ETCD_BACKEND_BATCH_INTERVAL${batch_interval:+=$batch_interval}
    - ETCD_COMPACTION_BATCH_LIMIT${compaction_batch:+=$compaction_batch} # 3.5 ignores it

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
  workload: set
  consistency: strong # etcd's reads are linearizable, so every member must return every acknowledged value
  client: ./3.7.5/client
  rate: 50
  set:
    etcd: 3.7.5 # or the folder of another release's module, such as 3.5.2
    snapshot_count: ""
    catchup_entries: ""
    batch_limit: ""
    batch_interval: ""
    compaction_batch: ""
  knobs:
    snapshot_count: {min: 10, max: 10000} # entries between two snapshots
    catchup_entries: {min: 10, max: 5000} # entries that the log keeps after a snapshot
    batch_limit: {min: 1, max: 10000} # operations in one transaction of the database
    batch_interval: {min: 10ms, max: 1000ms} # time before that transaction commits
    compaction_batch: {min: 10, max: 1000} # revisions that a compaction deletes at once
