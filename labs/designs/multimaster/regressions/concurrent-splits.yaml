# A range gets a second split while the first is in progress. Its leader must answer both.
format: 1
lab: multi-master
run: {seed: 1, seeds: 3, actions: none, check: "O1,R4", time: 2s, rate: 30, clients: 9, nodes: 9}
faults:
  - {kind: manual, form: request, at: 500ms, nodes: [a1], request: '{"type":"split","at":"W1/y"}'}
  - {kind: manual, form: request, at: 500ms, nodes: [a1], request: '{"type":"split","at":"W1/x"}'}
measured: {hits: 20, runs: 20, plan: 6391f242}
