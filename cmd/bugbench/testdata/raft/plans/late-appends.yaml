# A late append removes entries that a follower has acknowledged, and the leader is paused before it resends them.
format: 1
faults:
  - {kind: reorder, nodes: [n1, n2, n3], quality: {reorder_per_mille: 300, jitter: 300ms}, at: 0s, for: 20s}
  - {kind: pause, nodes: [n1], at: 1s, for: 1500ms}
  - {kind: pause, nodes: [n2], at: 3s, for: 1500ms}
  - {kind: pause, nodes: [n3], at: 5s, for: 1500ms}
  - {kind: pause, nodes: [n1], at: 7s, for: 1500ms}
  - {kind: pause, nodes: [n2], at: 9s, for: 1500ms}
  - {kind: pause, nodes: [n3], at: 11s, for: 1500ms}
  - {kind: pause, nodes: [n1], at: 13s, for: 1500ms}
  - {kind: pause, nodes: [n2], at: 15s, for: 1500ms}
  - {kind: pause, nodes: [n3], at: 17s, for: 1500ms}
