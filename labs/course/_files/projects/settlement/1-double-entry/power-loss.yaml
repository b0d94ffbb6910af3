# The node loses power six times, three of them as it writes to a file. Writes that it has not synced may be lost.
# This plan needs the simulator.
format: 1
faults:
  - {kind: power-loss, form: one, at: 500ms, for: 300ms, nodes: [n1]}
  - {kind: power-loss, form: one, at: 2s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 900ms}}
  - {kind: power-loss, form: one, at: 3500ms, for: 300ms, nodes: [n1]}
  - {kind: power-loss, form: one, at: 5s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 900ms}}
  - {kind: power-loss, form: one, at: 6500ms, for: 300ms, nodes: [n1]}
  - {kind: power-loss, form: one, at: 8s, for: 300ms, nodes: [n1], step: {name: any, disk: append, within: 900ms}}
