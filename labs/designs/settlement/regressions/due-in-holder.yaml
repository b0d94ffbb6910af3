# A customer's name contains "@due.", as the accounts between shards do. Reconciliation must not take the payment for a break.
format: 1
lab: settlement
promise: L1 double-entry
signature: ['crash/settlement.(*machine).checkCorrected: reconciliation corrects in which is a payment and']
run: {seed: 1, seeds: 3, actions: none, check: "L1,R4", time: 10s, rate: 40}
faults:
  - kind: manual
    form: request
    at: 1s
    nodes: [l1]
    request: '{"type":"pay","client":"EU1/shop","key":"k1","from":"EU1/@issue/EUR","to":"EU1/billing@due.example/EUR","amount":100}'
  - {kind: manual, form: request, at: 4s, nodes: [l1], request: '{"type":"reconcile"}'}
measured: {hits: 20, runs: 20, plan: 598542d4}
