# Two replicas return without their disks. Their requests to rejoin must not fill the Raft log with empty entries.
# The hit rate was measured while L23 also counted compacted entries that had waited for their commit.
format: 1
lab: settlement
promise: L23 upkeep
run: {seed: 1, seeds: 4, actions: none, check: L23, time: 20s, rate: 90, set: "raft-appends-in-flight=1024,raft-heartbeat=25ms"}
faults:
  - {kind: wipe, at: 1s, for: 1s, nodes: [l5, l6]}
measured: {hits: 20, runs: 22, plan: 75bf513a}
