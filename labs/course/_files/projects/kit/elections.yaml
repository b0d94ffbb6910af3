# Each round waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
  # n2 and n3 have equal logs and campaign in the same term. n1 gets both requests at once.
  - {kind: clog, links: [clients>n1, clients>n2, clients>n3], at: 500ms, for: 500ms, assume: leader=n1,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n2>n3, n3>n2], at: 700ms, for: 800ms, assume: same, until: [8 acks or 1s]}
  - {kind: partition, links: [n1>n2, n1>n3], at: 700ms, for: 200ms, assume: same, until: [2 candidates or 2s, 5ms]}
  - {kind: clog, links: [n2>n1, n3>n1], at: 700ms, for: 200ms, assume: same, quality: {hold: true}}
  # The same, but n1 restarts between the two requests.
  - {kind: clog, links: [clients>n1, clients>n2, clients>n3], at: 2s, for: 500ms, assume: leader=n1,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n2>n3, n3>n2], at: 2200ms, for: 800ms, assume: same, until: [8 acks or 1s]}
  - {kind: partition, links: [n1>n2, n1>n3], at: 2200ms, for: 200ms, assume: same, until: [2 candidates or 2s, 5ms]}
  - {kind: clog, links: [n2>n1], at: 2200ms, for: 200ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n3>n1], at: 2200ms, for: 245ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n2], at: 2400ms, for: 45ms, assume: same, quality: {hold: true}}
  - {kind: power-loss, nodes: [n1], at: 2420ms, for: 1ms, assume: same}
  # n3 lags, and its vote for n2 arrives only after n1 and n3 have committed further entries.
  - {kind: partition, nodes: [n3], at: 3500ms, for: 100ms, assume: leader=n1, until: [2 acks or 1s], when: [8 acks]}
  - {kind: partition, links: [n1>n2, n2>n1], at: 3600ms, for: 1s, assume: same}
  - {kind: partition, links: [n1>n3, n3>n1], at: 3600ms, for: 100ms, assume: same, until: [2500ms]}
  - {kind: clog, links: [n3>n2], at: 3600ms, for: 200ms, assume: same,
     quality: {hold: true}, until: [4 acks or 3s, 1800ms]}
  - {kind: partition, links: [n2>n3], at: 3700ms, for: 100ms, assume: same}
  # n3 elects n2, and restarts before it has an entry of the new term. It then hears only the old leader.
  - {kind: partition, nodes: [n3], at: 5500ms, for: 100ms, assume: leader=n1, until: [2 acks or 1s], when: [8 acks]}
  - {kind: partition, nodes: [n1], at: 5600ms, for: 100ms, assume: same, until: [new-leader or 3s, 20ms]}
  - {kind: clog, links: [clients>n2, clients>n3], at: 5600ms, for: 100ms, assume: same, quality: {hold: true}}
  - {kind: partition, nodes: [n2], at: 5700ms, for: 100ms, assume: same, until: [4 acks or 2s]}
  - {kind: power-loss, nodes: [n3], at: 5700ms, for: 10ms, assume: same}
  - {kind: partition, nodes: [n1], at: 5800ms, for: 100ms, assume: same, until: [2 acks or 2s]}
