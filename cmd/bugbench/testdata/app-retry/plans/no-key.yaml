# The payment service is paused for longer than the timeout, and then executes both attempts of a charge.
format: 1
faults:
  - {kind: pause, nodes: [payments], at: 1s, for: 13s}
