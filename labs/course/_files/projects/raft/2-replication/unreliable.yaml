# Messages are lost, duplicated and overtaken.
format: 1
faults:
  - {kind: reorder, nodes: [n1, n2, n3], at: 0s, for: 12s, quality: {reorder_per_mille: 200, jitter: 300ms}}
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 12s, quality: {duplicate_per_mille: 200}}
  - {kind: loss, nodes: [n1, n2, n3], at: 6s, for: 6s, quality: {loss_per_mille: 100}}
