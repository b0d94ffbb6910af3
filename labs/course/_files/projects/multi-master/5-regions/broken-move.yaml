# The first move starts about 1 s into the plan. Slow links stretch it, and a cut and a crash interrupt it.
format: 1
faults:
  - {kind: slow, form: all, at: 800ms, for: 1s, nodes: [n1, n2, n3, n4, n5, n6], quality: {delay: 50ms}}
  - {kind: partition, form: region, at: 1350ms, for: 1500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: all, at: 2s, for: 500ms, nodes: [n1, n2, n3, n4, n5, n6]}
