# A transaction aborts while another with the same number is prepared. It must not release the other's part.
format: 1
lab: multi-master
promise: O3 atomic-across-shards
run: {seed: 1, seeds: 3, actions: none, check: "O3,R4", time: 2s, rate: 30, clients: 9, nodes: 9}
faults:
  - {kind: manual, form: request, at: 200ms, nodes: [a1], request: '{"type":"txn","session":"s","number":1,"ops":[{"f":"append","key":"A2/l0","value":900001},{"f":"append","key":"C1/l0","value":900002}]}'}
  - {kind: manual, form: request, at: 350ms, nodes: [a1], request: '{"type":"txn","session":"s","number":1,"ops":[{"f":"cas","key":"A1/z","old":1},{"f":"r","key":"A2/z"}]}'}
  - {kind: manual, form: request, at: 1500ms, nodes: [a1], request: '{"type":"txn","session":"t","number":1,"ops":[{"f":"r","key":"A2/l0"},{"f":"r","key":"C1/l0"}]}'}
measured: {hits: 20, runs: 20, plan: 9e85acf6}
