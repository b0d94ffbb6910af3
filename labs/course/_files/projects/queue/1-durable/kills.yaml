# The node is killed four times, and restarted after 300 ms.
format: 1
faults:
  - {kind: kill, form: all, at: 1s, for: 300ms, nodes: [n1]}
  - {kind: kill, form: all, at: 3500ms, for: 300ms, nodes: [n1]}
  - {kind: kill, form: all, at: 6s, for: 300ms, nodes: [n1]}
  - {kind: kill, form: all, at: 8500ms, for: 300ms, nodes: [n1]}
