# Goroutines are held back at random points, while many entries are committed.
format: 1
faults:
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 4s, starvation: {steps: 200, delay: 40ms}}
