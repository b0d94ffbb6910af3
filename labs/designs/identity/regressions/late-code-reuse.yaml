# Clients of a partitioned region reuse codes, and get through only after the signing key of those logins has been dropped.
# The other clients wait meanwhile, which keeps their sessions active. Each reuse must still end its session.
# Few seeds hit the bug, so the runs start at one that does.
format: 1
lab: identity
promise: I2 one-live-refresh
run: {seed: 4, seeds: 3, actions: none, time: 330s, rate: 100, clients: 18}
faults:
  - {kind: partition, form: region, at: 1s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 1s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 1.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 34s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 34s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 34.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 67s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 67s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 67.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 100s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 100s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 100.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 133s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 133s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 133.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 166s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 166s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 166.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 199s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 199s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 199.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 232s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 232s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 232.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 265s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 265s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 265.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
  - {kind: partition, form: region, at: 298s, for: 28s, nodes: [c1, c2, c3, c4], thin: true}
  - {kind: client, form: retry, at: 298s, for: 28.5s, nodes: [c1, c2, c3, c4]}
  - {kind: client, form: retry, at: 298.3s, for: 29s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4]}
measured: {hits: 18, runs: 143, plan: "09323690"}
seeds_suffice: TestLateReuseOfCodeEndsSessionButLateRetryDoesNot always hits this bug
