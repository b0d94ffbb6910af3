# Messages between the nodes take so long that requests time out, and commit later.
format: 1
faults:
  - {kind: slow, form: all, at: 1s, for: 2s, nodes: [n1, n2, n3], quality: {delay: 300ms}}
  - {kind: pause, form: minority, at: 5s, for: 2s, nodes: [n2]}
