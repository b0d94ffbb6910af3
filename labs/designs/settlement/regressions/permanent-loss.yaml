# Payments expire while a compliance service is down, and a replica is lost permanently. The survivors must hold no
# reserved funds after recovery. The rate is that of the bug timeout-keeps-reserve.
format: 1
lab: settlement
promise: L13 accepted-finishes
run: {seed: 1, seeds: 14, time: 8s, rate: 40, set: payment-expiry=2s}
faults:
  - {kind: ops, form: compliance-down, at: 1s, for: 5s, nodes: [compliance-us]}
  - {kind: kill, at: 2s, for: 1s, nodes: [l1], permanent: true}
measured: {hits: 20, runs: 50, plan: a4d23b1d}
