# Each node in turn crashes and stays down, together with one node of the other group. Just before that, slow links
# stretch the commits of these two nodes, so that they are likely to coordinate a transaction when they crash.
format: 1
faults:
  - {kind: slow, at: 0s, for: 1s, links: [n1>n4, n1>n5, n1>n6, n5>n1, n5>n2, n5>n3], quality: {delay: 400ms}}
  - {kind: kill, form: minority, at: 900ms, for: 8s, nodes: [n1, n5]}
  - {kind: slow, at: 10s, for: 1s, links: [n2>n4, n2>n5, n2>n6, n6>n1, n6>n2, n6>n3], quality: {delay: 400ms}}
  - {kind: kill, form: minority, at: 10900ms, for: 8s, nodes: [n2, n6]}
  - {kind: slow, at: 20s, for: 1s, links: [n3>n4, n3>n5, n3>n6, n4>n1, n4>n2, n4>n3], quality: {delay: 400ms}}
  - {kind: kill, form: minority, at: 20900ms, for: 8s, nodes: [n3, n4]}
