# NATS 2.15.3 rejects a conditional update of a key with "wrong last sequence", and also applies it.
# After a partition, the deposed leader and the new leader both receive the update. The deposed leader rejects it
# from its stale state, and that reply arrives first. See ../reports/rejected-update-applied.md.
# The first impossible operation is the refused update, or a read of its value.
# symptom: cannot happen: no client wrote \d+|\(refused\) .* cannot happen
# control: mismatch=unknown
format: 1
lab: compose-nats-jetstream
promise: C1 linearizable
open: NATS 2.15.3 has the bug
signature: [C1/*]
compose: [../compose.yaml, ../lin-kv.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 10, time: 11s, rate: 50, set: sync_interval=always}
faults:
  - {kind: partition, role: leader, at: 0s, for: 8s}
