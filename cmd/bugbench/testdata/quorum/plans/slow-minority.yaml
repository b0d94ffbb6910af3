# n1 and n2 are a minority. Their round trip is longer than the retry interval, so each answers the other twice.
format: 1
faults:
  - {kind: partition, links: [n1>n3, n1>n4, n1>n5, n2>n3, n2>n4, n2>n5, n3>n1, n4>n1, n5>n1, n3>n2, n4>n2, n5>n2],
     at: 1s, for: 15s}
  - {kind: slow, links: [n1>n2, n2>n1], quality: {delay: 135ms}, at: 1s, for: 15s}
