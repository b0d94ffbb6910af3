# lab run compose.yaml watch.yaml watch-snapshot.yaml --on sim --nemesis partition:one-node:for=18s --time 22s
# A member needs a snapshot only if it is more than 5,000 entries behind, so the load is high and snapshots are frequent.
x-snapshots: &snapshots
  environment: {ETCD_SNAPSHOT_COUNT: 500}

services: {etcd1: *snapshots, etcd2: *snapshots, etcd3: *snapshots}

x-lab:
  rate: 2000
  options: {compact_every: 1h}
