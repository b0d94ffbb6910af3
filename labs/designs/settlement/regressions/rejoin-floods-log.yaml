# Two replicas return without their disks. Their requests to rejoin must not fill the Raft log with empty entries.
format: 1
lab: settlement
promise: L23 upkeep
run: {seed: 1, seeds: 4, actions: none, time: 20s, rate: 90, set: "raft-appends-in-flight=1024,raft-heartbeat=25ms,raft-election-timeout=1s"}
faults:
  - {kind: wipe, at: 1s, for: 1s, nodes: [l5, l6]}
  - {kind: slow, form: one, at: 1s, for: 15s, nodes: [l1, l2], quality: {delay: 150ms}}
measured: {hits: 20, runs: 21, plan: 9dcc96dd}
