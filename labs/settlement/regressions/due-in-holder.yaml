# A customer's name contains "@due.", as the accounts between shards do. Reconciliation must not take the payment for a break.
format: 1
lab: settlement
promise: L1 double-entry
run: {seed: 1, seeds: 2, actions: none, check: L1, time: 10s, rate: 40}
faults:
  - kind: manual
    form: request
    at: 1s
    nodes: [l1]
    request: '{"type":"pay","client":"EU1/shop","key":"k1","from":"EU1/@issue/EUR","to":"EU1/billing@due.example/EUR","amount":100}'
  - {kind: manual, form: request, at: 4s, nodes: [l1], request: '{"type":"reconcile"}'}
