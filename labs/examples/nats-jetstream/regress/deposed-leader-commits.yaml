# In NATS 2.10.22, a follower accepts entries from the leader of an earlier term (nats-server pull request 5661).
# A deposed leader that reaches the follower before it hears of its successor therefore commits and acknowledges
# messages. The replicas diverge, although no server crashes.
# symptom: has \d+ at offset \d+ of the log, but .* has \d+ there
# control: nats=2.10.23
# control for fresh seeds: nats=2.15.3
format: 1
lab: compose-nats-jetstream
promise: C1 one-order
compose: [../compose.yaml, ../log.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 4, time: 11s, rate: 20, set: "nats=2.10.22,sync_interval=always,message_ids=false"}
faults:
  - {kind: clog, role: leader, at: 500ms, for: 8500ms, quality: {hold: true}}
  - {kind: clog, role: leader, at: 8900ms, for: 2s, quality: {hold: true}}
