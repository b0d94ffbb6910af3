# api1 reaches only r1 for longer than the timeout, and then takes r1 alone for a majority.
format: 1
faults:
  - {kind: partition, form: link, links: [api1>r2, r2>api1, api1>r3, r3>api1, api2>r1, r1>api2], at: 1s, for: 15s}
