# A read-only transaction sees a commit as soon as its meta page is written, before the fdatasync. A power loss then undoes a
# value that a client has read. Each stall holds a commit at that fdatasync. The extra clients keep reading while writers wait.
# symptom: cannot happen|not linearizable
format: 1
lab: compose-go-libraries
compose: [../compose.yaml]
promise: C1 linearizable
open: bbolt v1.5.1 shows a commit to readers before the commit is durable
signature: [C1/*]
run: {on: sim, seed: 1, seeds: 12, time: 6s, clients: 30, check: C1, set: store=bbolt}
faults:
  - {kind: stall, nodes: [db], at: 500ms, for: 400ms, when: "before sync:data/db in bbolt.Tx.writeMeta"}
  - {kind: power-loss, nodes: [db], at: 800ms, for: 100ms}
  - {kind: stall, nodes: [db], at: 2s, for: 400ms, when: "before sync:data/db in bbolt.Tx.writeMeta"}
  - {kind: power-loss, nodes: [db], at: 2300ms, for: 100ms}
  - {kind: stall, nodes: [db], at: 3500ms, for: 400ms, when: "before sync:data/db in bbolt.Tx.writeMeta"}
  - {kind: power-loss, nodes: [db], at: 3800ms, for: 100ms}
