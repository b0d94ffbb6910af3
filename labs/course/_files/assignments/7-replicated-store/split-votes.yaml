# Two nodes with equal logs campaign in the same term, and only one of them may win.
# Each round waits for acknowledged writes, and n0 then stands for the current leader.
format: 1
faults:
  # n1 and n2 cannot reach each other. n0 gets their requests at once, and then a second pair in case of a pre-vote.
  - {kind: clog, links: [clients>n0, clients>n1, clients>n2], at: 100ms, for: 400ms, assume: leader=n0,
     quality: {hold: true}, when: [8 acks]}
  - {kind: kill, nodes: [n0], at: 300ms, for: 100ms, assume: same, until: [2 candidates or 1200ms, 5ms]}
  - {kind: partition, links: [n1>n2, n2>n1], at: 300ms, for: 300ms, assume: same, until: [8 acks or 1s]}
  - {kind: clog, links: [n1>n0, n2>n0], at: 300ms, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n0, n2>n0], at: 430ms, for: 30ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n0, n2>n0], at: 460ms, for: 40ms, assume: same, quality: {hold: true}}
  # n1 and n2 split the vote. n0 loses power after it saves its vote for n1, and then hears n2.
  - {kind: clog, links: [clients>n0, clients>n1, clients>n2], at: 1.1s, for: 470ms, assume: leader=n0,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n0>n1, n0>n2], at: 1.3s, for: 130ms, assume: same}
  - {kind: clog, links: [n1>n2, n2>n1], at: 1.3s, for: 100ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: clog, links: [n1>n0], at: 1.3s, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n0], at: 1.3s, for: 230ms, assume: same, quality: {hold: true}}
  - {kind: partition, links: [n1>n2, n2>n1], at: 1.43s, for: 400ms, assume: same, until: [8 acks or 1s]}
  - {kind: clog, links: [n1>n0], at: 1.43s, for: 140ms, assume: same, quality: {hold: true}}
  - {kind: power-loss, nodes: [n0], at: 1.46s, for: 1ms, assume: same, drop_all: true}
  # n1 and n2 split the vote. n0 loses power while it saves its vote for n1, and then hears n2.
  - {kind: clog, links: [clients>n0, clients>n1, clients>n2], at: 2.1s, for: 470ms, assume: leader=n0,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n0>n1, n0>n2], at: 2.3s, for: 130ms, assume: same}
  - {kind: clog, links: [n1>n2, n2>n1], at: 2.3s, for: 100ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: clog, links: [n1>n0], at: 2.3s, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n0], at: 2.3s, for: 230ms, assume: same, quality: {hold: true}}
  - {kind: partition, links: [n1>n2, n2>n1], at: 2.43s, for: 400ms, assume: same, until: [8 acks or 1s]}
  - {kind: clog, links: [n1>n0], at: 2.43s, for: 140ms, assume: same, quality: {hold: true}}
  - {kind: power-loss, nodes: [n0], at: 2.46s, for: 1ms, assume: same, drop_all: true, when: [fsync or 30ms]}
  # n0 votes for n1, but that vote arrives only in the next term, in which n0 votes for n2.
  - {kind: clog, links: [clients>n0, clients>n1, clients>n2], at: 3.1s, for: 600ms, assume: leader=n0,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n0>n1, n2>n0], at: 3.3s, for: 130ms, assume: same}
  - {kind: partition, links: [n0>n2], at: 3.3s, for: 330ms, assume: same}
  - {kind: clog, links: [n1>n2, n2>n1], at: 3.3s, for: 100ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: clog, links: [n1>n0], at: 3.3s, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n0>n1, n2>n0], at: 3.43s, for: 230ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n2, n2>n1], at: 3.43s, for: 170ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: partition, links: [n1>n0], at: 3.43s, for: 270ms, assume: same}
  - {kind: kill, nodes: [n0], at: 3.46s, for: 140ms, assume: same}
  - {kind: partition, links: [n1>n2, n2>n1], at: 3.63s, for: 200ms, assume: same, until: [8 acks or 1s]}
