# By default, JetStream acknowledges a message at once and calls fsync every two minutes (nats-server issue 7564).
# A power loss on all servers destroys acknowledged messages.
# symptom: \d+ of \d+ acknowledged writes were lost
# control: sync_interval=always
format: 1
lab: compose-nats-jetstream
promise: W1 no-lost-writes
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 4, time: 3s, rate: 20}
faults:
  - {kind: power-loss, form: all, nodes: [n1, n2, n3], at: 1s, for: 1s}
