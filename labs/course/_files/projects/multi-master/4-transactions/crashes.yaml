# Groups crash while transactions are in progress. Slow links make each phase of a commit last longer.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 8s, nodes: [n1, n2, n3, n4, n5, n6], quality: {delay: 15ms}}
  - {kind: kill, form: minority, at: 1s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: minority, at: 4s, for: 500ms, nodes: [n4, n5, n6]}
  - {kind: partition, form: halves, at: 7s, for: 1s, nodes: [n1, n2, n3]}
  - {kind: kill, form: all, at: 7400ms, for: 500ms, nodes: [n1, n2, n3, n4, n5, n6]}
