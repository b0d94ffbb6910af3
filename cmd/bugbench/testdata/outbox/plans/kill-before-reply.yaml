# The consumer is killed after it has written a value, and before it replies.
format: 1
faults:
  - {kind: kill, nodes: [consumer], at: 1s, for: 1s, step: "fsync=log"}
