# The vote of n3 for n2 is held back, while n1 and n3 commit further entries. n2 then leads without those entries.
format: 1
faults:
  - {kind: partition, nodes: [n3], at: 1s, for: 300ms, assume: leader=n1}
  - {kind: partition, nodes: [n1], at: 1300ms, for: 3s, assume: same}
  - {kind: clog, links: [n3>n2], quality: {hold: true}, at: 1300ms, for: 8s, assume: same}
  - {kind: partition, links: [n1>n2, n2>n1, n2>n3], at: 4300ms, for: 5s, assume: same}
