# Each group in turn is down. The form only names the fault in reports: the list of nodes decides.
format: 1
faults:
  - {kind: kill, form: minority, at: 0s, for: 8s, nodes: [n1, n2, n3]}
  - {kind: kill, form: minority, at: 8100ms, for: 8s, nodes: [n4, n5, n6]}
