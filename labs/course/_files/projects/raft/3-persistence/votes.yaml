# The plan waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
  # n1 learns of a term from n3, whose log is too short. It then votes for n2, and crashes before it has more to save.
  - {kind: partition, nodes: [n3], at: 500ms, for: 100ms, assume: leader=n1, until: [ack or 300ms], when: [8 acks]}
  - {kind: partition, links: [clients>n1, clients>n2, clients>n3], at: 600ms, for: 400ms, assume: same}
  - {kind: partition, links: [n1>n3, n2>n3, n3>n2], at: 600ms, for: 400ms, assume: same}
  - {kind: clog, links: [n3>n1], at: 600ms, for: 300ms, assume: same,
     quality: {hold: true}, until: [2 candidates or 2s, 5ms]}
  - {kind: partition, links: [n1>n2], at: 650ms, for: 350ms, assume: same}
  - {kind: clog, links: [n2>n1], at: 650ms, for: 270ms, assume: same, quality: {hold: true}}
  - {kind: power-loss, nodes: [n1], at: 940ms, for: 10ms, assume: same}
