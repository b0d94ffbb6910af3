# Slow disks hold back the events of a cloud's last work, so a lost cloud seems to be working.
format: 1
lab: multi-cloud
promise: M5 deletes-with-cause
run: {seed: 1, seeds: 61, time: 15s}
faults:
  - {kind: disk, form: slow, at: 0s, for: 8s, nodes: [ka, aws, kz, azure, kg, gcp], damage: {form: slow, delay: 5s}}
measured: {hits: 20, runs: 184, plan: 144fd26b}
