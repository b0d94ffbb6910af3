# Region A receives the sends of region B, but its replies are lost.
format: 1
actions: none
faults:
  - {kind: partition, form: one-way, links: [a1>b1, a1>b2, a1>b3, a2>b1, a2>b2, a2>b3, a3>b1, a3>b2, a3>b3], at: 2s, for: 46s}
