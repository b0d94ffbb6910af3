# n2 is down while n3 becomes a voter and n1 becomes a non-voter. n2 then refuses its vote to n3, which is not a voter in
# n2's old configuration. n1 refuses its vote to n2, whose log is shorter, and does not start an election itself.
# All nodes are up and connected, but no leader is ever elected. See ../reports/election-deadlock.md.
# symptom: no (read|write) succeeded .*node is not the leader
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../admin.yaml, ../retire.yaml]
promise: R1 recovers
open: v1.8.0 refuses a vote to a candidate that is not a voter in the receiver's own configuration
signature: [R1/unavailable]
run: {on: sim, seed: 1, seeds: 3, time: 6s, rate: 20}
faults:
  - {kind: transfer, nodes: [n1], at: 0s}
  - {kind: demote, nodes: [n3], at: 1s, for: 1s}
  - {kind: kill, nodes: [n2], at: 1.5s, for: 4s}
  - {kind: retire, nodes: [n1], at: 3s}
