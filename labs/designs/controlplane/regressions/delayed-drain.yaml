# A controller forwards an administrator's drain, and the message is delayed until after the end of the drain. The
# machine must not be drained again.
format: 1
lab: control-plane
promise: H9 truthful
run: {seed: 1, seeds: 3, time: 10s}
faults:
  - {kind: slow, form: all, types: [relay.drain], quality: {jitter: 3s}, at: 1s, for: 5s}
  - {kind: ops, form: drain, group: A, nodes: [am3], at: 2s, for: 2s}
  - {kind: ops, form: drain, group: B, nodes: [bm3], at: 2s, for: 2s}
  - {kind: ops, form: drain, group: C, nodes: [cm3], at: 2s, for: 2s}
measured: {hits: 20, runs: 21, plan: 9a36aff1}
