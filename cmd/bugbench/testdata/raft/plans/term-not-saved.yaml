# n3 falls behind, so n2 wins the next election. n3 restarts before it has an entry of the new term, and follows n1
# again. The log of n2 then conflicts with entries that n1 has committed, and the cluster does not recover.
format: 1
faults:
  - {kind: partition, nodes: [n3], at: 1s, for: 300ms, assume: leader=n1}
  - {kind: partition, nodes: [n1], at: 1300ms, for: 3s, assume: same}
  - {kind: clog, links: [clients>n2, clients>n3], quality: {hold: true}, at: 1300ms, for: 3s, assume: same}
  - {kind: partition, nodes: [n2], at: 4300ms, for: 2s, assume: same}
  - {kind: kill, nodes: [n3], at: 4300ms, for: 10ms, assume: same}
