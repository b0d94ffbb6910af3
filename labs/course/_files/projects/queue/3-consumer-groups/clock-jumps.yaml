# All clocks are ahead by five minutes, four times, while consumers come and go.
format: 1
faults:
  - {kind: clock, form: jump, at: 1s, for: 3s, nodes: [n1, n2, n3], offset: 5m}
  - {kind: clock, form: jump, at: 4500ms, for: 3s, nodes: [n1, n2, n3], offset: 5m}
  - {kind: clock, form: jump, at: 8s, for: 3s, nodes: [n1, n2, n3], offset: 5m}
  - {kind: clock, form: jump, at: 11500ms, for: 3s, nodes: [n1, n2, n3], offset: 5m}
