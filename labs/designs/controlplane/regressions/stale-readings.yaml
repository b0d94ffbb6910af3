# The controllers get only the last reports of worn machines, and no more until long after the machines have returned.
# The old readings must not predict another failure. The first round of wear makes the prediction more sensitive.
format: 1
lab: control-plane
promise: H23 no-false-incidents
run: {seed: 1, seeds: 15, actions: none, time: 50s, rate: 30, clients: 9}
faults:
  - {kind: ops, form: wear, at: 1s, for: 2s, group: A, nodes: [am1, bm2]}
  - {kind: ops, form: wear, at: 1s, for: 2s, group: C, nodes: [cm1, am2]}
  - {kind: loss, form: all, types: [report], quality: {loss_per_mille: 1000}, at: 15s, for: 7200ms}
  - {kind: ops, form: wear, at: 16100ms, for: 2s, group: A, nodes: [am1, bm2]}
  - {kind: ops, form: wear, at: 16100ms, for: 2s, group: C, nodes: [cm1, am2]}
  - {kind: loss, form: all, types: [report], quality: {loss_per_mille: 1000}, at: 24200ms, for: 20s}
measured: {hits: 20, runs: 52, plan: c9ca9b63}
