# hashicorp/raft issue 524. A voter is removed while it is cut off, so it keeps starting elections and its term grows.
# It comes back as a non-voter. Its term makes every leader step down, but the voters ignore its vote requests and never
# adopt that term.
# symptom: no (read|write) succeeded .*(node is not the leader|leadership lost)
# control: raft=1.3.11
format: 1
lab: compose-hashicorp-raft
compose: [../compose.yaml, ../nonvoter.yaml]
promise: R1 recovers
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 3, time: 20s, rate: 20, set: "raft=1.3.10"}
faults:
  - {kind: partition, nodes: [n3], at: 0s, for: 19s}
  - {kind: rejoin, nodes: [n3], at: 5s, for: 2s}
