# The leader cannot reach the coordinator. Its session ends, and a second leader issues the same numbers.
format: 1
faults:
  - {kind: partition, form: link, links: [peer1>coordinator, coordinator>peer1], assume: leader=peer1, at: 1s, for: 17s}
