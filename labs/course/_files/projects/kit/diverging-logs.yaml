# Logs diverge, and no acknowledged entry may be lost in their repair.
# Each round waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
{{- if .Regions}}
  # Group B is down, so that all cues come from group A.
  - {kind: kill, nodes: [n4, n5, n6], at: 0s, for: 8.5s}
{{- end}}
  # Old appends reach the followers after newer ones were acknowledged, and the leader cannot repair the damage.
  - {kind: slow, links: [n1>n2, n1>n3], at: 500ms, for: 200ms, assume: leader=n1, quality: {delay: 600ms},
     when: [8 acks]}
  - {kind: pause, nodes: [n1], at: 1050ms, for: 150ms, assume: same, until: [2 acks or 3s]}
  # Only n2 gets new entries, each twice, and it loses power before they are durable. n2 and n3 continue without n1.
  - {kind: partition, nodes: [n3], at: 2s, for: 200ms, assume: leader=n1, when: [8 acks]}
  - {kind: duplicate, links: [n1>n2], at: 2s, for: 100ms, assume: same, quality: {duplicate_per_mille: 1000}}
  - {kind: stall, nodes: [n2], at: 2050ms, for: 60ms, assume: same, when: [before sync at target or 1s]}
  - {kind: power-loss, nodes: [n2], at: 2100ms, for: 100ms, assume: same, drop_all: true, when: [ack or 700ms, 20ms]}
  - {kind: partition, nodes: [n1], at: 2100ms, for: 200ms, assume: same, until: [4 acks or 3s]}
  # The appends of a deposed leader arrive after its successor has committed other entries.
  - {kind: clog, links: [n1>n2, n1>n3], at: 3s, for: 100ms, assume: leader=n1, quality: {hold: true},
     when: [8 acks], until: [4 acks or 3s]}
  # n1 collects a long log alone, while n2 and n3 commit a few entries. n1 then requests the vote of n3.
  - {kind: clog, links: [clients>n1], at: 4s, for: 1200ms, assume: leader=n1, quality: {hold: true}, when: [8 acks]}
  - {kind: partition, nodes: [n3], at: 5100ms, for: 100ms, assume: same, until: [ack or 1s, 20ms]}
  - {kind: partition, links: [clients>n3], at: 5100ms, for: 300ms, assume: same}
  - {kind: partition, nodes: [n1], at: 5200ms, for: 200ms, assume: same, until: [ack or 2s]}
  - {kind: partition, links: [clients>n2], at: 5200ms, for: 100ms, assume: same, until: [new-leader or 3s, 200ms]}
  - {kind: partition, nodes: [n2], at: 5400ms, for: 100ms, assume: same, until: [2 acks or 3s]}
  # The old leader has entries that were never committed. It restarts, and hears of a higher commit index.
  - {kind: partition, nodes: [n1], at: 6s, for: 200ms, assume: leader=n1, when: [8 acks]}
  - {kind: power-loss, nodes: [n1], at: 6100ms, for: 10ms, assume: same, when: [16 acks or 4s]}
  # Figure 8 of the Raft paper: n1 and n2 lead in turn, and each stores entries alone. n1 leads again and copies its
  # old entries to n3, without a new one. n2 then leads again and replaces them.
  - {kind: partition, nodes: [n3], at: 8s, for: 100ms, assume: leader=n1, when: [8 acks],
     until: [2 acks or 1s, 50ms]}
  - {kind: partition, nodes: [n1], at: 8100ms, for: 100ms, assume: same, until: [new-leader or 3s, 20ms]}
  - {kind: clog, links: [clients>n2], at: 8100ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [clients>n3], at: 8100ms, for: 200ms, assume: same, quality: {hold: true},
     until: [new-leader or 4s, 400ms]}
  - {kind: partition, nodes: [n2], at: 8200ms, for: 100ms, assume: same}
  - {kind: clog, links: [clients>n1], at: 8200ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: partition, nodes: [n1], at: 8300ms, for: 100ms, assume: same, until: [2 acks or 4s]}
