# The node loses power four times, and restarts after 300 ms. Twice, the power fails just as the node appends to a file.
format: 1
faults:
  - {kind: power-loss, form: all, at: 1s, for: 300ms, nodes: [n1]}
  - {kind: power-loss, form: one, at: 3s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 1500ms}}
  - {kind: power-loss, form: one, at: 5500ms, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 1500ms}}
  - {kind: power-loss, form: all, at: 8500ms, for: 300ms, nodes: [n1]}
