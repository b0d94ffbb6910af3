# All nodes lose power at once, three times. This plan needs the simulator.
format: 1
faults:
  - {kind: power-loss, form: all, at: 1s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 4500ms, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: power-loss, form: all, at: 8s, for: 500ms, nodes: [n1, n2, n3]}
