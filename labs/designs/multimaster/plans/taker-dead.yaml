# A range moves to a group whose first replica is down. Other nodes contact that replica first.
format: 1
faults:
  - kind: kill
    form: one
    at: 2s
    for: 12s
    nodes: [c2]
  - kind: ops
    form: move
    at: 5s
    for: 9s
    group: A1 to C2
    nodes: [c2, c3, c1]
