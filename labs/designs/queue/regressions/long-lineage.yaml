# Splits and merges create shards faster than the coordinator assigns them, each after its parents.
# The final reads must leave the consumers enough time for the whole chain.
format: 1
lab: queue
promise: R1 recovers
run: {seed: 1, seeds: 3, actions: none, time: 25s, rate: 60, clients: 9, nodes: 9, set: "assign-interval=1s"}
faults:
  - {kind: ops, form: split, group: A/0000-3fff, at: 0ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 1600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 2400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 3200ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 4000ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 4800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 5600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 6400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 7200ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 8000ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 8800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 9600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 10400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 11200ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 12000ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 12800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 13600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 14400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 15200ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 16000ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 16800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 17600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 18400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 19200ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 20000ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 20800ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 21600ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 22400ms, for: 400ms}
  - {kind: ops, form: split, group: A/0000-3fff, at: 23200ms, for: 400ms}
measured: {hits: 20, runs: 20, plan: 3a0f7f25}
