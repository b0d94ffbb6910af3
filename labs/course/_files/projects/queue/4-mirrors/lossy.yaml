# Messages between nodes are lost and duplicated, and some replies to clients are lost.
format: 1
faults:
  - {kind: loss, form: all, at: 0s, for: 9s, nodes: [n1, n2, n3, n4, n5, n6], quality: {loss_per_mille: 50}}
  - {kind: duplicate, form: all, at: 0s, for: 9s, nodes: [n1, n2, n3, n4, n5, n6], quality: {duplicate_per_mille: 100}}
  - {kind: lost-reply, form: all, at: 0s, for: 9s, nodes: [n1, n2, n3, n4, n5, n6], quality: {loss_per_mille: 100}}
