# Each round waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
  # Old appends reach the followers after newer ones were acknowledged, and the leader cannot repair the damage.
  - {kind: slow, links: [n1>n2, n1>n3], at: 500ms, for: 200ms, assume: leader=n1,
     quality: {delay: 600ms}, when: [8 acks]}
  - {kind: pause, nodes: [n1], at: 1050ms, for: 150ms, assume: same, until: [2 acks or 3s]}
  # n1 collects a long log alone, while n2 and n3 commit a few entries. n1 then asks n3 for its vote.
  - {kind: partition, nodes: [n3], at: 2s, for: 100ms, assume: leader=n1,
     until: [2 acks or 1s, 50ms], when: [8 acks]}
  - {kind: partition, nodes: [n1], at: 2100ms, for: 200ms, assume: same, until: [ack or 2s]}
  - {kind: partition, links: [clients>n2, clients>n3], at: 2100ms, for: 100ms, assume: same, until: [2500ms]}
  - {kind: partition, nodes: [n2], at: 2300ms, for: 200ms, assume: same, until: [2 acks or 3s]}
  # The old leader has entries that were never committed. It restarts, and hears of a higher commit index.
  - {kind: partition, nodes: [n1], at: 3s, for: 200ms, assume: leader=n1, when: [8 acks]}
  - {kind: power-loss, nodes: [n1], at: 3100ms, for: 10ms, assume: same, when: [16 acks or 4s]}
  # Figure 8 of the Raft paper: n1 and n2 lead in turn, and each stores entries alone. n1 leads again and copies its
  # old entries to n3, without a new one. n2 then leads again and replaces them.
  - {kind: partition, nodes: [n3], at: 4s, for: 100ms, assume: leader=n1,
     until: [2 acks or 1s, 50ms], when: [8 acks]}
  - {kind: partition, nodes: [n1], at: 4100ms, for: 100ms, assume: same, until: [new-leader or 3s, 20ms]}
  - {kind: clog, links: [clients>n2], at: 4100ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [clients>n3], at: 4100ms, for: 200ms, assume: same,
     quality: {hold: true}, until: [new-leader or 4s, 400ms]}
  - {kind: partition, nodes: [n2], at: 4200ms, for: 100ms, assume: same}
  - {kind: clog, links: [clients>n1], at: 4200ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: partition, nodes: [n1], at: 4300ms, for: 100ms, assume: same, until: [2 acks or 4s]}
