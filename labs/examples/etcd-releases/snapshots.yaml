# lab run compose.yaml snapshots.yaml --on sim
# Frequent snapshots and a short log make the leader send a snapshot to a member that was away for a few seconds.
# 3.5.2 and 3.5.3 ignore the second setting. Their leader keeps 5,000 entries, unless it has restarted since its snapshot.
x-snapshots: &snapshots
  environment: {ETCD_SNAPSHOT_COUNT: 50, ETCD_SNAPSHOT_CATCHUP_ENTRIES: 10}

services: {etcd1: *snapshots, etcd2: *snapshots, etcd3: *snapshots}

x-lab:
  knobs: {snapshot_count: null, catchup_entries: null} # the environment above replaces them
