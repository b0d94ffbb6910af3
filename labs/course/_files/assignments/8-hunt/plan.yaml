# List at most four faults here. Replace this example, which exposes no bug.
format: 1
faults:
  - {kind: pause, form: one, at: 2s, for: 100ms, nodes: [c3]}
