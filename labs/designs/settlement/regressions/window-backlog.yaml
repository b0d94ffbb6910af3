# A shard misses the requests to close many windows. It must catch up at once, although the retries arrive out of order.
format: 1
lab: settlement
promise: L22 each-step-once
run: {seed: 1, seeds: 3, actions: none, time: 80s, rate: 20, set: "window-length=1s,resend-interval=1s"}
faults:
  - {kind: loss, at: 1s, for: 79s, types: [close_shard], quality: {loss_per_mille: 1000}}
measured: {hits: 20, runs: 20, plan: 4cb74c44}
