x-node: &node
  x-lab-go: {package: hashicorp-raft/server, dir: "${raft:-1.8.0}"}
  environment:
    - NODES=n1,n2,n3
    - READS=${reads:-log}
    # With these defaults, every run takes snapshots, and a member that was away for seconds must install one.
    - SNAPSHOT_INTERVAL_MS=${snapshot_interval_ms:-2000}
    - SNAPSHOT_THRESHOLD=${snapshot_threshold:-64}
    - TRAILING_LOGS=${trailing_logs:-64}
    - RAFT_CONFIG${max_append_entries:+={"MaxAppendEntries":$max_append_entries}} # unset if the knob is empty

services:
  n1: {<<: *node, hostname: n1, volumes: ["n1:/data"]}
  n2: {<<: *node, hostname: n2, volumes: ["n2:/data"]}
  n3: {<<: *node, hostname: n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

x-lab:
  workload: lin-kv
  client: ./1.8.0/client
  rate: 50
  every_node: true
  recover_within: ${recover_within:-15s}
  set:
    raft: 1.8.0 # or 1.3.10, or 1.3.11: the folder of the release's module
    reads: log # or verify: the leader answers after VerifyLeader; or local: any node answers from its own state
    snapshot_interval_ms: 2000
    snapshot_threshold: 64
    trailing_logs: 64
    max_append_entries: "" # empty: the library's default, 64
    recover_within: 15s # the leader waits up to 10 s before it retries a follower
  knobs: # the first three end at the library's defaults
    snapshot_interval_ms: {min: 250, max: 120000}
    snapshot_threshold: {min: 4, max: 8192}
    trailing_logs: {min: 4, max: 10240}
    max_append_entries: {min: 4, max: 1024}
