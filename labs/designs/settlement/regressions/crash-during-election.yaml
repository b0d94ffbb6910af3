# All replicas lose power again while they elect leaders. The terms that those crashes cost are no failed elections.
format: 1
lab: settlement
promise: L24 elections-succeed
run: {seed: 1, seeds: 3, actions: none, time: 14s, rate: 20}
faults:
  - {kind: power-loss, at: 1000ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 1950ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 2900ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 3850ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 4800ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 5750ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 6700ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 7650ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 8600ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 9550ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 10500ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
  - {kind: power-loss, at: 11450ms, for: 10ms, nodes: [l1, l2, l3, l4, l5, l6]}
measured: {hits: 20, runs: 20, plan: 6f435244}
