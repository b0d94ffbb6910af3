format: 1
faults:
  - {kind: wipe, at: 1s, for: 500ms, nodes: [a2]}
  - {kind: wipe, at: 13s, for: 500ms, nodes: [a2]}
