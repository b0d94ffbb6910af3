# Messages take about as long as an election timeout, so votes arrive in later terms.
format: 1
faults:
  - {kind: slow, nodes: [n1, n2, n3], at: 0s, for: 4s, quality: {delay: 200ms, jitter: 400ms}}
  - {kind: slow, nodes: [n1, n2, n3], at: 6s, for: 4s, quality: {delay: 400ms, jitter: 800ms}}
  - {kind: slow, nodes: [n1, n2, n3], at: 12s, for: 4s, quality: {delay: 600ms, jitter: 1200ms}}
  - {kind: slow, nodes: [n1, n2, n3], at: 18s, for: 4s, quality: {delay: 800ms, jitter: 1600ms}}
  - {kind: slow, nodes: [n1, n2, n3], at: 24s, for: 4s, quality: {delay: 1000ms, jitter: 2000ms}}
