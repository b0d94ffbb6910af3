# All replicas are down for longer than a payment or a quote lasts.
format: 1
faults:
  - {kind: kill, at: 5s, for: 40s, nodes: [l1, l2, l3, l4, l5, l6]}
