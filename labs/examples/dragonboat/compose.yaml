x-node: &node
  x-lab-go: ./server
  environment:
    NODES: ${nodes:-n1,n2,n3}
    MACHINE: ${machine}
    LOGDB: ${logdb}
    READS: ${reads}
    SESSIONS: ${sessions}
    PRE_VOTE: ${pre_vote}
    CHECK_QUORUM: ${check_quorum}
    SNAPSHOT_ENTRIES: ${snapshot_entries}
    COMPACTION_OVERHEAD: ${compaction_overhead}
    PADDING: ${padding}

services:
  n1: {<<: *node, hostname: n1, volumes: ["n1:/data"]}
  n2: {<<: *node, hostname: n2, volumes: ["n2:/data"]}
  n3: {<<: *node, hostname: n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

x-lab:
  workload: lin-kv
  client: ./client
  rate: 50
  every_node: true
  recover_within: 15s
  set:
    machine: regular # or on-disk, which syncs when dragonboat requires it, or on-disk-sync, which also syncs each update
    logdb: pebble # or tan
    reads: sync # SyncRead; or stale: StaleRead
    sessions: "true" # repeat a proposal after a timeout, in a client session; only for the regular machine
    pre_vote: "false"
    check_quorum: "true"
    padding: 0 # bytes that are added to each entry of the Raft log
    # With these values, every run takes snapshots, and a node that was away for seconds must install one.
    snapshot_entries: 50
    compaction_overhead: 20
  knobs:
    snapshot_entries: {min: 10, max: 10000}
    compaction_overhead: {min: 5, max: 5000}
