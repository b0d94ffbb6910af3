# All links between nodes are slow, so requests overlap and followers lag. For 2 s they are so slow that requests time out.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 8s, links: [n1>n2, n2>n1, n1>n3, n3>n1, n2>n3, n3>n2], quality: {delay: 40ms}}
  - {kind: slow, form: all, at: 8s, for: 2s, links: [n1>n2, n2>n1, n1>n3, n3>n1, n2>n3, n3>n2], quality: {delay: 400ms}}
