# The clocks of region A jump beyond the expiry of producers.
format: 1
faults:
  - {kind: clock, form: jump, nodes: [a1, a2, a3], offset: 1h, at: 10s, for: 8s}
