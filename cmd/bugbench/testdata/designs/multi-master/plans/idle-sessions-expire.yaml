format: 1
faults:
  - {kind: client, form: retry, nodes: [a1], at: 2s, for: 150s}
