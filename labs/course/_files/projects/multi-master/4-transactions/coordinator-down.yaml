# One member of each group crashes while slow links stretch its transactions in progress. Both members stay down.
format: 1
faults:
  - {kind: slow, at: 0s, for: 1s, links: [n1>n4, n1>n5, n1>n6, n5>n1, n5>n2, n5>n3], quality: {delay: 400ms}}
  - {kind: kill, form: minority, at: 900ms, for: 10s, nodes: [n1, n5]}
