# Slow disks hold back the event of a key rotation, so the key's use seems too short.
format: 1
lab: identity
promise: I10 keys-take-turns
run: {seed: 1, seeds: 3, time: 45s}
faults:
  - {kind: disk, form: slow, at: 25s, for: 14s, nodes: [a1, a2, a3, a4, b1, b2, b3, b4, c1, c2, c3, c4], damage: {form: slow, delay: 5s}}
measured: {hits: 20, runs: 20, plan: 22c3ded2}
