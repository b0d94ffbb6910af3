# All links between nodes are slow, so requests overlap and followers lag.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 10s, links: [n1>n2, n2>n1, n1>n3, n3>n1, n2>n3, n3>n2], quality: {delay: 40ms}}
