# All members of group A are down. The form only names the fault in reports: the list of nodes decides.
format: 1
faults:
  - {kind: kill, form: minority, at: 0s, for: 9s, nodes: [n1, n2, n3]}
