# Elections on slow links have several candidates in one term.
format: 1
faults:
  - {kind: slow, nodes: [n1, n2, n3], quality: {delay: 100ms}, at: 0s, for: 20s}
  - {kind: kill, nodes: [n1, n2, n3], at: 1s, for: 100ms}
  - {kind: kill, nodes: [n1, n2, n3], at: 5s, for: 100ms}
  - {kind: kill, nodes: [n1, n2, n3], at: 9s, for: 100ms}
  - {kind: kill, nodes: [n1, n2, n3], at: 13s, for: 100ms}
  - {kind: kill, nodes: [n1, n2, n3], at: 17s, for: 100ms}
