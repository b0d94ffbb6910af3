# A shard logs that its mirrors have its first records before any consumer group has joined. It then dropped those records for
# its size, although a group had joined meanwhile and had not read them.
format: 1
lab: queue
promise: Q19 bounded-retention
run: {seed: 1, seeds: 3, actions: none, time: 5s, set: "clock-step=1s,shard-records=16"}
faults: []
measured: {hits: 20, runs: 20, plan: 0babc4d4}
