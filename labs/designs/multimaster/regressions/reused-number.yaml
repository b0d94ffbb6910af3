# A session reuses a number for another append. The store must not acknowledge that append and drop it.
format: 1
lab: multi-master
promise: O1 linearizable-partition
run: {seed: 1, seeds: 3, actions: none, check: "O1,R4", time: 2s, rate: 30, clients: 9, nodes: 9}
faults:
  - {kind: manual, form: request, at: 200ms, nodes: [a1], request: '{"type":"txn","session":"s","number":1,"ops":[{"f":"append","key":"A1/l0","value":900001}]}'}
  - {kind: manual, form: request, at: 600ms, nodes: [a1], request: '{"type":"txn","session":"s","number":1,"ops":[{"f":"append","key":"A1/l0","value":900002}]}'}
  - {kind: manual, form: request, at: 1000ms, nodes: [a1], request: '{"type":"txn","session":"s","number":2,"ops":[{"f":"r","key":"A1/l0"}]}'}
measured: {hits: 20, runs: 20, plan: a6562451}
