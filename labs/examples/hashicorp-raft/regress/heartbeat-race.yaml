# hashicorp/raft issue 695. n1's clock runs slowly, so n1 still leads when its successor's first heartbeat arrives.
# The transport's goroutine adopts the new term, and the waiting leader loop then appends a command with that term.
# The next leader takes that entry for its own, so n1 applies commands that were never committed.
# symptom: position \d+ has two states
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml]
promise: A1 replicas-agree
open: v1.8.0 changes the term on the transport's goroutine while the leader loop runs
signature: [A1]
run: {on: sim, seed: 1, seeds: 24, time: 11s, rate: 30, clients: 30, timeout: 500ms, set: "snapshot_threshold=8192"}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: clock, form: drift, nodes: [n1], drift_ppm: -900000, at: 1s, for: 6s}
  - {kind: partition, nodes: [n1], at: 1s, for: 3.1s}
  # The links return just after the new leader has retried its AppendEntries, and just before it retries its heartbeat.
  - {kind: partition, form: one-way, links: [n2>n1, n3>n1], at: 1s, for: 2060ms, step: {name: "log=election won", within: 5s}}
  # The new leader is cut off before it can repair n1's log.
  - {kind: partition, at: 1s, for: 3s, step: {name: "log=election won", after: 2.8s, within: 5s}}
