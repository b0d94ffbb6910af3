# In turn, one node of each region is down for 7 s.
format: 1
faults:
  - {kind: kill, form: minority, at: 0s, for: 7s, nodes: [n1, n4]}
  - {kind: kill, form: minority, at: 7500ms, for: 7s, nodes: [n2, n5]}
