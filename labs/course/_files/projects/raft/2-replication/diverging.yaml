# One leader after another is cut off with entries that are not committed.
format: 1
faults:
  - {kind: partition, links: [n2>n1, n3>n1], at: 0s, for: 500ms, assume: leader=n1}
  - {kind: partition, nodes: [n1], at: 500ms, for: 2500ms, assume: same}
  - {kind: clog, links: [clients>n2, clients>n3], quality: {hold: true}, at: 500ms, for: 2500ms, assume: same}
  - {kind: partition, nodes: [n1], at: 3s, for: 3s, assume: leader=n1}
  - {kind: partition, links: [n2>n1, n3>n1], at: 10s, for: 500ms, assume: leader=n1}
  - {kind: partition, nodes: [n1], at: 10500ms, for: 2500ms, assume: same}
  - {kind: clog, links: [clients>n2, clients>n3], quality: {hold: true}, at: 10500ms, for: 2500ms, assume: same}
  - {kind: partition, nodes: [n1], at: 13s, for: 3s, assume: leader=n1}
  - {kind: partition, links: [n2>n1, n3>n1], at: 20s, for: 500ms, assume: leader=n1}
  - {kind: partition, nodes: [n1], at: 20500ms, for: 2500ms, assume: same}
  - {kind: clog, links: [clients>n2, clients>n3], quality: {hold: true}, at: 20500ms, for: 2500ms, assume: same}
  - {kind: partition, nodes: [n1], at: 23s, for: 3s, assume: leader=n1}
