# Requests are held back and then arrive together. Messages between nodes are delayed, and some arrive again much later.
# At first, goroutines are also delayed in the middle of their work.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 15s, nodes: [n1, n2, n3], quality: {jitter: 40ms}}
  - {kind: duplicate, form: late, at: 0s, for: 15s, nodes: [n1, n2, n3],
     quality: {late_per_mille: 100, late_within: 8s}}
  - {kind: starve, form: all, at: 0s, for: 12s, nodes: [n1, n2, n3], starvation: {steps: 50, delay: 6ms}}
  - {kind: clog, at: 0s, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 600ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 1200ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 1800ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 2400ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 3s, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 3600ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 4200ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 4800ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 5400ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 6s, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 6600ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 7200ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 7800ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 8400ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 9s, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 9600ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 10200ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 10800ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  - {kind: clog, at: 11400ms, for: 450ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
  # Clients time out, so that a retry arrives together with its original.
  - {kind: clog, at: 12s, for: 2500ms, quality: {hold: true}, links: [clients>n1, clients>n2, clients>n3]}
