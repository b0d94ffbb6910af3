# A short cut stalls the transactions in progress. Then one member of each group crashes and stays down.
format: 1
faults:
  - {kind: partition, form: halves, at: 0s, for: 500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: minority, at: 400ms, for: 8s, nodes: [n1, n5]}
