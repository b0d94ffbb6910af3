# In NATS 2.10.25, a replica that shuts down during a catch-up still applies the next entry (nats-server pull request
# 6459). An empty replica then adopts that entry's sequence number, and never fetches the earlier messages.
# The first restarts shorten the leader's log, so that n1 needs a snapshot. n1 restarts with it, and waits 5 s for a
# leader. The stop signal comes just before the wait ends, and starvation holds back the shutdown until then.
# symptom: has \d+ at offset 0 of the log, but .* has \d+ there
# control: nats=2.15.3
format: 1
lab: compose-nats-jetstream
promise: C1 one-order
compose: [../compose.yaml, ../log.yaml, ../no-preemption.yaml]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 6, time: 20s, rate: 10,
      set: "nats=2.10.25,sync_interval=always,message_ids=false,debug=true"}
faults:
  - {kind: kill, nodes: [n1], at: 0s, for: 100ms, graceful: true}
  - {kind: kill, nodes: [n2], at: 1s, for: 100ms, graceful: true}
  - {kind: kill, nodes: [n3], at: 2s, for: 100ms, graceful: true}
  - {kind: wipe, nodes: [n1], at: 3s, for: 500ms}
  - {kind: clog, nodes: [n1], links: [n1>n2, n1>n3], at: 3500ms, for: 300ms, quality: {hold: true},
     step: {name: "log=S-R3F.*Pausing our apply", within: 8s}}
  - {kind: kill, nodes: [n1], at: 3500ms, for: 200ms,
     step: {name: "log=S-R3F.*Pausing our apply", within: 8s, after: 200ms}}
  - {kind: kill, nodes: [n1], at: 3500ms, for: 2s, graceful: true,
     step: {name: "log=S-R3F.*Pausing our apply", nth: 2, within: 9s, after: 4950ms}}
  - {kind: starve, nodes: [n1], at: 3500ms, for: 10ms, starvation: {steps: 1, delay: 1s},
     step: {name: "log=Initiating JetStream Shutdown", within: 15s}}
  - {kind: starve, nodes: [n1], at: 3500ms, for: 50ms, starvation: {steps: 1, delay: 100us},
     step: {name: "log=S-R3F.*Pausing our apply", nth: 2, within: 9s, after: 4940ms}}
