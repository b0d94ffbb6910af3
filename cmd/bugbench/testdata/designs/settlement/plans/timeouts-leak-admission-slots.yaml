# Clients keep sending requests to routers that cannot reach the ledger.
format: 1
faults:
  - {kind: partition, at: 1s, for: 235s, nodes: [router-eu, router-us, router-ap]}
