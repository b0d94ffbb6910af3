# Messages are lost, then delayed, then duplicated.
format: 1
faults:
  - {kind: loss, form: all, at: 0s, for: 3s, nodes: [n1, n2, n3, n4, n5, n6], quality: {loss_per_mille: 150}}
  - {kind: slow, form: all, at: 3s, for: 2s, nodes: [n1, n2, n3, n4, n5, n6], quality: {delay: 150ms}}
  - {kind: duplicate, form: all, at: 5s, for: 2s, nodes: [n1, n2, n3, n4, n5, n6], quality: {duplicate_per_mille: 300}}
