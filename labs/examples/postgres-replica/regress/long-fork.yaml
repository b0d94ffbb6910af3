# A replica shows commits in the order of the WAL. The primary shows each commit when its session has finished waiting.
# Two readers can therefore see two commits in opposite orders, which snapshot isolation forbids. No fault is needed,
# but a fast machine may show the anomaly only with the delay below.
# symptom: long-fork|G-nonadjacent
# control: reads=primary
format: 1
lab: compose-postgres-replica
promise: C1 isolation
compose: [../compose.yaml, ../lists.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {seed: 1, seeds: 3, time: 15s}
faults:
  - {kind: slow, nodes: [replica], at: 0s, for: 15s, quality: {delay: 5ms}}
