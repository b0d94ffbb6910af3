# One member of each group is down.
format: 1
faults:
  - {kind: kill, form: minority, at: 0s, for: 12s, nodes: [n1, n5]}
