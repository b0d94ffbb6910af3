# Each node in turn is down for 8 s. The other two must continue to serve.
format: 1
faults:
  - {kind: kill, form: one, at: 0s, for: 8s, nodes: [n0]}
  - {kind: kill, form: one, at: 9s, for: 8s, nodes: [n1]}
  - {kind: kill, form: one, at: 18s, for: 8s, nodes: [n2]}
