# In NATS 2.12.0, a follower whose catch-up stalls requests a second one (nats-server pull request 7424). It completes
# the first catch-up and acknowledges new entries. The replies to the second request then truncate those entries.
# Here n2 crashes before it has stored them again, and wins the next election. The slow disk widens that window.
# symptom: has \d+ at offset [1-9]\d* of the log, but .* has \d+ there
# control: nats=2.15.3
format: 1
lab: compose-nats-jetstream
promise: C1 one-order
compose: [../compose.yaml, ../log.yaml, ../no-preemption.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 6, time: 14s, clients: 30,
      set: "nats=2.12.0,sync_interval=always,message_ids=true,debug=true"}
faults:
  - {kind: kill, nodes: [n2], at: 0s, for: 200ms, graceful: true}
  - {kind: clog, nodes: [n2], links: [n2>n1, n2>n3], at: 200ms, for: 60ms, quality: {hold: true},
     step: {name: "log=S-R3F.*did not match", within: 1s}}
  - {kind: clog, nodes: [n2], links: [n1>n2, n3>n2], at: 200ms, for: 2400ms, quality: {hold: true},
     step: {name: "log=S-R3F.*did not match", within: 1s}}
  - {kind: kill, nodes: [n2], at: 200ms, for: 1s, step: {name: "log=S-R3F.*did not match", within: 1s, after: 2760ms}}
  - {kind: partition, form: link, nodes: [n1, n3], links: [n1>n3, n3>n1], at: 600ms, for: 13s}
  - {kind: disk, form: slow, nodes: [n2], at: 2s, for: 1500ms, damage: {form: slow, delay: 10ms}}
  - {kind: kill, role: leader, at: 3400ms, for: 10s}
