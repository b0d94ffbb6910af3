# A range is sealed for a move, and the link to the target group's leader is cut for longer than the retry timeout. The
# target's other replicas keep redirecting to that unreachable leader until the link heals.
format: 1
faults:
  - kind: ops
    form: move
    at: 2s
    for: 9s
    group: A1 to C2
    nodes: [c2, c3, c1]
  - kind: partition
    form: link
    at: 2080ms
    for: 400ms
    nodes: [a1, c2]
