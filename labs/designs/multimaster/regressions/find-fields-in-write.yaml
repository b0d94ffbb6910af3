# Writes carry a field of find, which the log omits. A leader checks the encoding of only some commands.
format: 1
lab: multi-master
run: {seed: 1, seeds: 4, actions: none, check: "O1,R4", time: 2s, rate: 30, clients: 9, nodes: 9}
faults:
  - {kind: manual, form: request, at: 500ms, nodes: [a1], request: '{"type":"txn","session":"s","number":1,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 520ms, nodes: [a1], request: '{"type":"txn","session":"s","number":2,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 540ms, nodes: [a1], request: '{"type":"txn","session":"s","number":3,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 560ms, nodes: [a1], request: '{"type":"txn","session":"s","number":4,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 580ms, nodes: [a1], request: '{"type":"txn","session":"s","number":5,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 600ms, nodes: [a1], request: '{"type":"txn","session":"s","number":6,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 620ms, nodes: [a1], request: '{"type":"txn","session":"s","number":7,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 640ms, nodes: [a1], request: '{"type":"txn","session":"s","number":8,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 660ms, nodes: [a1], request: '{"type":"txn","session":"s","number":9,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 680ms, nodes: [a1], request: '{"type":"txn","session":"s","number":10,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 700ms, nodes: [a1], request: '{"type":"txn","session":"s","number":11,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 720ms, nodes: [a1], request: '{"type":"txn","session":"s","number":12,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 740ms, nodes: [a1], request: '{"type":"txn","session":"s","number":13,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 760ms, nodes: [a1], request: '{"type":"txn","session":"s","number":14,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 780ms, nodes: [a1], request: '{"type":"txn","session":"s","number":15,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
  - {kind: manual, form: request, at: 800ms, nodes: [a1], request: '{"type":"txn","session":"s","number":16,"ops":[{"f":"w","key":"A1/z","limit":1}]}'}
measured: {hits: 20, runs: 22, plan: 5c4447f0}
