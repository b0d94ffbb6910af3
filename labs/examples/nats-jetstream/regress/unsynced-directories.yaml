# With sync_interval: always, NATS 2.15.3 syncs its files, but not the directory entries of a new stream and its Raft log.
# On a file system that guarantees only what POSIX requires, a power loss on all servers destroys the stream.
# See ../reports/unsynced-directories.md.
# symptom: stream not found|acknowledged writes were lost
format: 1
lab: compose-nats-jetstream
promise: R1 recovers
signature: [R1/*, W1/lost] # a stream that is created again serves requests, but is empty
open: NATS 2.15.3 has the bug; 2.15.4 adds most of the syncs, but requires Go 1.27
compose: [../compose.yaml]
run: {on: sim, seed: 1, seeds: 8, time: 3s, rate: 20, disk-model: strict, set: sync_interval=always}
faults:
  - {kind: power-loss, form: all, nodes: [n1, n2, n3], at: 1s, for: 1s}
