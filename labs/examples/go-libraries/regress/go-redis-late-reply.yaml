# On a new connection, go-redis sends HELLO and then CLIENT SETINFO. If the second command times out, v9.7.0 still uses the
# connection, and takes the late "OK" as the reply to the next command. The pause gathers all new connections at HELLO.
# symptom: read returned "OK"
# control: release=current
# needs: standin/build.sh
format: 1
lab: compose-go-libraries
compose: [../go-redis.yaml]
promise: C1 linearizable
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 3, time: 8s, set: release=old}
faults:
  - {kind: kill, nodes: [app], at: 500ms, for: 10ms}
  - {kind: pause, nodes: [redis], at: 500ms, for: 1600ms}
  - {kind: clog, links: [app>redis], at: 2s, for: 4s, quality: {hold: true}}
