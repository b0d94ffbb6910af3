# Billing charges a batch, but its reply is lost. The retry gets through only after the window has passed.
format: 1
faults:
  - {kind: partition, form: link, links: [billing>shop1, billing>shop2], at: 1s, for: 15s}
