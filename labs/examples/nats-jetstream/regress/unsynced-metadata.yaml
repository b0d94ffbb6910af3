# NATS 2.10.22 does not sync the snapshots or the log of its metadata, even with sync_interval: always.
# After a power loss, a server finds a corrupt snapshot and starts without streams (compare nats-server issue 6188).
# When such a server becomes the metadata leader, the cluster deletes the stream.
# symptom: no write succeeded .*no response from stream
# control: nats=2.10.23
# control for fresh seeds: nats=2.15.3
format: 1
lab: compose-nats-jetstream
promise: R1 recovers
compose: [../compose.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 4, time: 10s, rate: 10, set: "nats=2.10.22,sync_interval=always"}
faults:
  - {kind: power-loss, form: all, nodes: [n1, n2, n3], at: 8s, for: 1s}
