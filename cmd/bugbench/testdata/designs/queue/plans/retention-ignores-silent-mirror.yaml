# Region C is cut off for longer than a minute and a step of the replicated clock.
format: 1
faults:
  - {kind: partition, form: region, nodes: [c1, c2, c3], at: 2s, for: 75s}
