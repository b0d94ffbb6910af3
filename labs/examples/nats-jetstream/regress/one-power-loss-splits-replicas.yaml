# With the default sync_interval, a power loss on one of five servers makes the replicas diverge (nats-server issue 7567).
# n3 forgets messages that it committed with n4 and n5. It then forms a majority with n1 and n2, which never had them,
# and that majority gives their sequence numbers to other messages. The first 32 s let a part of n3's log reach its disk,
# because a server with an empty log cannot complete a majority.
# symptom: has \d+ at offset \d+ of the log, but .* has \d+ there
# control: sync_interval=always
format: 1
lab: compose-nats-jetstream
promise: C1 one-order
compose: [../compose.yaml, ../five.yaml, ../log.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 6, time: 60s, rate: 5, set: message_ids=false}
faults:
  - {kind: partition, nodes: [n1, n2], at: 32s, for: 12s}
  - {kind: power-loss, nodes: [n3], at: 43900ms, for: 1s}
  - {kind: partition, nodes: [n4, n5], at: 43900ms, for: 15s}
