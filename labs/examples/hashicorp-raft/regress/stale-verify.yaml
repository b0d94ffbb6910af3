# Replies to the leader n1 take 300 ms, and n1 hands over to n2. VerifyLeader on n1 counts replies that the followers sent
# before the call, so it succeeds after n2 has acknowledged writes. See ../reports/stale-verify.md.
# symptom: is not linearizable: read.* n1 answered the read
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml]
promise: C1 linearizable
open: v1.8.0 lets VerifyLeader count replies to requests that were sent before the call
signature: [C1]
run: {on: sim, seed: 1, seeds: 3, time: 4s, rate: 200, clients: 30, set: "reads=verify"}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: slow, links: [n2>n1, n3>n1], quality: {delay: 300ms}, at: 0.5s, for: 3s}
  - {kind: transfer, nodes: [n2], at: 1.5s}
