# The link to the target group's leader is cut after that leader has accepted a move, for so long that the owner gives
# up on the parts that it sent. Run it with --set transfer-bytes=512.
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
    at: 2095ms
    for: 2s
    nodes: [a1, c2]
