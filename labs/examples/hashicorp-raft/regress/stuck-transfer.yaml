# hashicorp/raft issue 696. n1 tries twice to hand over to n3, which is down, and steps down during the second transfer.
# That transfer blocks on a channel for ever. When n1 leads again, it refuses every command: "leadership transfer in progress".
# symptom: no (read|write) succeeded .*leadership transfer in progress
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml]
promise: R1 recovers
open: v1.8.0 never ends a transfer that waits for a stopped replication goroutine
signature: [R1/unavailable]
run: {on: sim, seed: 1, seeds: 6, time: 16s, rate: 20}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: kill, nodes: [n3], at: 1s, for: 8s}
  - {kind: transfer, nodes: [n3], at: 6.5s}
  - {kind: transfer, nodes: [n3], at: 8s}
  - {kind: partition, nodes: [n1], at: 8.5s, for: 4s}
  - {kind: transfer, nodes: [n1], at: 14s}
