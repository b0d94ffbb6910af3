# In each group in turn, a leader loses its majority but still reaches the other group. Its commands time out and are
# overwritten. It then leads again, without a restart, before any other member has heard from the other group.
format: 1
faults:
  # n3 falls behind, so only n1 can lead in the absence of n2.
  - {kind: partition, form: one-node, at: 0s, for: 1500ms, nodes: [n3]}
  - {kind: partition, form: one-node, at: 1500ms, for: 1500ms, nodes: [n2]}
  # n1 loses its group while it waits for replies of the other group.
  - {kind: slow, at: 2600ms, for: 400ms, links: [n4>n1, n5>n1, n6>n1], quality: {delay: 300ms}}
  - {kind: partition, at: 3s, for: 2s, links: [n1>n2, n2>n1, n1>n3, n3>n1]}
  - {kind: partition, at: 3s, for: 3500ms,
     links: [n2>n4, n4>n2, n2>n5, n5>n2, n2>n6, n6>n2, n3>n4, n4>n3, n3>n5, n5>n3, n3>n6, n6>n3]}
  # n2 repairs the log of n1, and n1 then leads again.
  - {kind: partition, form: one-node, at: 5s, for: 1500ms, nodes: [n3]}
  - {kind: partition, form: one-node, at: 6500ms, for: 1500ms, nodes: [n2]}
  # n6 falls behind, so only n4 can lead in the absence of n5.
  - {kind: partition, form: one-node, at: 8s, for: 1500ms, nodes: [n6]}
  - {kind: partition, form: one-node, at: 9500ms, for: 1500ms, nodes: [n5]}
  # n4 loses its group while it waits for replies of the other group.
  - {kind: slow, at: 10600ms, for: 400ms, links: [n1>n4, n2>n4, n3>n4], quality: {delay: 300ms}}
  - {kind: partition, at: 11s, for: 2s, links: [n4>n5, n5>n4, n4>n6, n6>n4]}
  - {kind: partition, at: 11s, for: 3500ms,
     links: [n5>n1, n1>n5, n5>n2, n2>n5, n5>n3, n3>n5, n6>n1, n1>n6, n6>n2, n2>n6, n6>n3, n3>n6]}
  # n5 repairs the log of n4, and n4 then leads again.
  - {kind: partition, form: one-node, at: 13s, for: 1500ms, nodes: [n6]}
  - {kind: partition, form: one-node, at: 14500ms, for: 1500ms, nodes: [n5]}
