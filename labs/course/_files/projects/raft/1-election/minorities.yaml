# Messages between five nodes are duplicated. Leaders and candidates reach only one peer, whose replies must count once.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3, n4, n5], at: 0s, for: 10s,
     quality: {duplicate_per_mille: 400, late_per_mille: 200, late_within: 4s}}
  - {kind: partition, nodes: [n1, n2], at: 0s, for: 3s, assume: leader=n1}
  - {kind: partition, nodes: [n3, n4], at: 0s, for: 3s, assume: same}
  - {kind: partition, nodes: [n1, n2], at: 4500ms, for: 2s, assume: leader=n1}
  - {kind: reorder, nodes: [n1, n2, n3, n4, n5], at: 6s, for: 4s, quality: {reorder_per_mille: 200, jitter: 300ms}}
  - {kind: loss, nodes: [n1, n2, n3, n4, n5], at: 6s, for: 4s, quality: {loss_per_mille: 200}}
