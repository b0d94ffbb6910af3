# Two of five nodes must not take old or repeated replies for a majority.
# Each round waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
  # Two followers are cut off, and each of their messages arrives twice.
  - {kind: partition, nodes: [n2, n3], at: 100ms, for: 1500ms, assume: leader=n1, when: [8 acks]}
  - {kind: duplicate, links: [n2>n3, n3>n2], at: 100ms, for: 1500ms, assume: same, quality: {duplicate_per_mille: 1000}}
  # Requests pile up, and become entries that only n1 and n2 have. The last replies of n2 are held.
  - {kind: clog, links: [clients>n1, clients>n2], at: 2s, for: 3900ms, assume: leader=n1, quality: {hold: true},
     when: [8 acks]}
  - {kind: partition, links: [clients>n4, clients>n5], at: 5800ms, for: 2600ms, assume: same}
  - {kind: partition, nodes: [n1, n2], at: 5900ms, for: 1700ms, assume: same}
  - {kind: clog, links: [n2>n1], at: 6100ms, for: 2250ms, assume: same, quality: {hold: true}}
  - {kind: partition, links: [clients>n1, clients>n2], at: 6400ms, for: 1800ms, assume: same}
  - {kind: partition, links: [n2>n1], at: 6400ms, for: 2100ms, assume: same}
  # A successor replaces these entries with fewer ones. n1 and n2 are cut off for over 1.1 s, so nodes that give up on a
  # request after a second do not propose the pile again. Only n1 then reaches a majority, so it leads again.
  - {kind: partition, links: [clients>n3], at: 7s, for: 1200ms, assume: same, when: [ack or 3s]}
  - {kind: partition, links: [n3>n1, n4>n1, n5>n1], at: 8100ms, for: 100ms, assume: same, until: [500ms]}
  - {kind: partition, at: 8100ms, for: 200ms, assume: same, until: [new-leader or 4s, 30ms],
     links: [n1>n2, n2>n3, n2>n4, n2>n5, n3>n2, n3>n4, n3>n5, n4>n2, n4>n3, n4>n5, n5>n2, n5>n3, n5>n4]}
  # Requests to n1 and n3 are held, and become the first entries of n1's new term.
  - {kind: clog, links: [clients>n1, clients>n3], at: 8200ms, for: 100ms, assume: same, quality: {hold: true}}
  # These entries reach only n3, and the old replies of n2 arrive. The other three nodes then elect a leader.
  - {kind: partition, links: [n1>n2, n1>n4, n1>n5, n2>n3, n3>n2, n3>n4, n3>n5, n4>n1, n4>n3, n5>n1, n5>n3],
     at: 8300ms, for: 200ms, assume: same, until: [new-leader or 3s, 4 acks or 2s]}
