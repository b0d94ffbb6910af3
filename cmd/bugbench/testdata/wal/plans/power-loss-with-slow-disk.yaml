# The server loses power while fsyncs are slow.
format: 1
faults:
  - {kind: disk, form: slow, nodes: [store], damage: {form: slow, delay: 300ms}, at: 1s, for: 4s}
  - {kind: power-loss, nodes: [store], at: 3s, for: 1s}
