# Redis replicates asynchronously, so a primary that is cut off keeps acknowledging writes. The sentinels promote a replica.
# After the partition, the old primary becomes a replica and discards those writes.
# symptom: acknowledged writes were lost; .* during partition of redis1
# control: wait=2
format: 1
lab: compose-redis-sentinel
promise: W1 no-lost-writes
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 2, time: 16s}
faults:
  - {kind: partition, nodes: [redis1], at: 2s, for: 12s}
