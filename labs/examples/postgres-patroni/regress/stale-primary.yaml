# The primary stalls, and its synchronous replica is promoted and commits. Then the other two nodes are down until the leader key
# expires. The old primary resumes, finds no leader, and takes the key without a look at the timeline. The commits are lost.
# A paused successor would often take the key back when it resumes, so the plan kills it.
# symptom: acknowledged writes were lost
# needs: standin/build.sh
format: 1
lab: compose-postgres-patroni
promise: W1 no-lost-writes
compose: [../compose.yaml]
open: Patroni 3.0.2 lets any running primary take a free leader key; 3.1.0 compares timelines first
signature: [W1/*, C1/*, A1/*]
run: {on: sim, seed: 1, seeds: 4, time: 34s, rate: 10, set: synchronous_mode=true}
faults:
  - {kind: pause, nodes: [pg1], assume: leader=pg1, at: 500ms, for: 23s}
  - {kind: kill, nodes: [pg2, pg3], assume: same, at: 13500ms, for: 15s, when: [5 acks, 1s]}
