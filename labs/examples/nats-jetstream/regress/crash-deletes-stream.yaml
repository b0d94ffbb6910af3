# NATS 2.10.22 deletes a new stream, with all its messages, after a crash of all servers (nats-server issue 6888).
# The restarted servers do not know that the stream's creation is committed. The next metadata leader sends them a
# snapshot of its own state, which has no stream.
# symptom: no write succeeded .*no response from stream
# control: nats=2.10.23
# control for fresh seeds: nats=2.15.3
format: 1
lab: compose-nats-jetstream
promise: R1 recovers
compose: [../compose.yaml, ../get.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 3, time: 3s, set: "nats=2.10.22,sync_interval=always"}
faults:
  - {kind: kill, form: all, nodes: [n1, n2, n3], at: 1s, for: 1s}
