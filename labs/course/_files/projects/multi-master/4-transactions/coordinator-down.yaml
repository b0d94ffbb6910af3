# Slow links stretch the transactions in progress. Then one member of each group crashes and stays down.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 700ms, nodes: [n1, n2, n3, n4, n5, n6], quality: {delay: 30ms}}
  - {kind: kill, form: minority, at: 600ms, for: 10s, nodes: [n1, n5]}
