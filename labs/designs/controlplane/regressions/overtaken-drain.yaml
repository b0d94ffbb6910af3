# A machine's request for its own drain is delayed until after the administrator has ended the drain. The machine must
# not stay drained.
format: 1
lab: control-plane
promise: H9 truthful
run: {seed: 1, seeds: 7, time: 10s}
faults:
  - {kind: slow, form: all, types: [relay.drain], quality: {jitter: 300ms}, at: 1s, for: 3s}
  - {kind: ops, form: replace, group: A, nodes: [am3], at: 2s, for: 2s, operator: hurries}
  - {kind: ops, form: replace, group: B, nodes: [bm3], at: 2s, for: 2s, operator: hurries}
  - {kind: ops, form: replace, group: C, nodes: [cm3], at: 2s, for: 2s, operator: hurries}
measured: {hits: 20, runs: 43, plan: d41c4376}
