# Threads are held back at random points while leaders change, so code that releases its lock acts on old state.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 24s, quality: {duplicate_per_mille: 100, late_per_mille: 50, late_within: 3s}}
  # Requests of several candidates arrive at once.
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 4s, starvation: {steps: 8, delay: 50us}}
  - {kind: clog, nodes: [n1, n2, n3], at: 0s, for: 1100ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1, n2, n3], at: 1300ms, for: 1100ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1, n2, n3], at: 2600ms, for: 1100ms, quality: {hold: true}}
  # A delay may outlast a term.
  - {kind: starve, nodes: [n1, n2, n3], at: 4s, for: 12s, starvation: {steps: 30, delay: 100ms}}
  - {kind: clog, nodes: [n1], at: 4s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 6s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 8s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 10s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 12s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 14s, for: 1100ms, assume: leader=n1, quality: {hold: true}}
  - {kind: starve, nodes: [n1, n2, n3], at: 16s, for: 8s, starvation: {steps: 100, delay: 400ms}}
