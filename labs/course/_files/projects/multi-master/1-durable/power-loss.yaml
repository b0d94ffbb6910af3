# The node loses power five times. The first four times, it does so just as it writes to a file or syncs one.
format: 1
faults:
  - {kind: power-loss, form: one, at: 0s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 500ms}}
  - {kind: power-loss, form: one, at: 2s, for: 300ms, nodes: [n1], step: {name: any, disk: sync, within: 500ms}}
  - {kind: power-loss, form: one, at: 4s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 500ms}}
  - {kind: power-loss, form: one, at: 6s, for: 300ms, nodes: [n1], step: {name: any, disk: sync, within: 500ms}}
  - {kind: power-loss, form: one, at: 9s, for: 300ms, nodes: [n1]}
