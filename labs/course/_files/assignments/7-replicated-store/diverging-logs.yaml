# Logs diverge, and no acknowledged entry may be lost in their repair.
# Each round waits for acknowledged writes, and n0 then stands for the current leader.
format: 1
faults:
  # Old appends reach the followers after newer ones were acknowledged, and the leader cannot repair the damage.
  - {kind: slow, links: [n0>n1, n0>n2], at: 500ms, for: 200ms, assume: leader=n0, quality: {delay: 600ms},
     when: [8 acks]}
  - {kind: pause, nodes: [n0], at: 1050ms, for: 150ms, assume: same, until: [2 acks or 3s]}
  # Only n1 gets new entries, and it then loses power. n1 and n2 continue without n0.
  - {kind: partition, nodes: [n2], at: 2s, for: 100ms, assume: leader=n0, when: [8 acks], until: [4 acks or 2s]}
  - {kind: power-loss, nodes: [n1], at: 2100ms, for: 100ms, assume: same, drop_all: true}
  - {kind: partition, nodes: [n0], at: 2100ms, for: 200ms, assume: same, until: [4 acks or 3s]}
  # The appends of a deposed leader arrive after its successor has committed other entries.
  - {kind: clog, links: [n0>n1, n0>n2], at: 3s, for: 100ms, assume: leader=n0, quality: {hold: true},
     when: [8 acks], until: [4 acks or 3s]}
  # n0 collects a long log alone, while n1 and n2 commit a few entries. n0 then requests the vote of n2.
  - {kind: clog, links: [clients>n0], at: 4s, for: 1200ms, assume: leader=n0, quality: {hold: true}, when: [8 acks]}
  - {kind: partition, nodes: [n2], at: 5100ms, for: 100ms, assume: same, until: [ack or 1s, 20ms]}
  - {kind: partition, links: [clients>n2], at: 5100ms, for: 300ms, assume: same}
  - {kind: partition, nodes: [n0], at: 5200ms, for: 200ms, assume: same, until: [ack or 2s]}
  - {kind: partition, links: [clients>n1], at: 5200ms, for: 100ms, assume: same, until: [new-leader or 3s, 200ms]}
  - {kind: partition, nodes: [n1], at: 5400ms, for: 100ms, assume: same, until: [2 acks or 3s]}
  # The old leader has entries that were never committed. It restarts, and hears of a higher commit index.
  - {kind: partition, nodes: [n0], at: 6s, for: 200ms, assume: leader=n0, when: [8 acks]}
  - {kind: power-loss, nodes: [n0], at: 6100ms, for: 10ms, assume: same, when: [16 acks or 4s]}
  # Figure 8 of the Raft paper: n0 and n1 lead in turn, and each stores entries alone. n0 leads again and copies its
  # old entries to n2, without a new one. n1 then leads again and replaces them.
  - {kind: partition, nodes: [n2], at: 8s, for: 100ms, assume: leader=n0, when: [8 acks],
     until: [2 acks or 1s, 50ms]}
  - {kind: partition, nodes: [n0], at: 8100ms, for: 100ms, assume: same, until: [new-leader or 3s, 20ms]}
  - {kind: clog, links: [clients>n1], at: 8100ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [clients>n2], at: 8100ms, for: 200ms, assume: same, quality: {hold: true},
     until: [new-leader or 4s, 400ms]}
  - {kind: partition, nodes: [n1], at: 8200ms, for: 100ms, assume: same}
  - {kind: clog, links: [clients>n0], at: 8200ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: partition, nodes: [n0], at: 8300ms, for: 100ms, assume: same, until: [2 acks or 4s]}
