# A promotion seals old shards again, so a mirror emits its checksum while it has a record that was corrupted on purpose.
# Q11 must not report that checksum.
format: 1
lab: queue
promise: Q11 mirror-is-a-prefix
run: {seed: 1, seeds: 27, actions: "bit-flip,split,merge", check: "Q11,R4", time: 2s}
faults:
  - {kind: manual, form: request, at: 2600ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"A","to":"C"}'}
  - {kind: manual, form: request, at: 2950ms, anytime: true, nodes: [a1], request: '{"type":"promote","home":"A","to":"A"}'}
  - {kind: manual, form: request, at: 3300ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"A","to":"C"}'}
  - {kind: manual, form: request, at: 3650ms, anytime: true, nodes: [a1], request: '{"type":"promote","home":"A","to":"A"}'}
  - {kind: manual, form: request, at: 4000ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"A","to":"C"}'}
  - {kind: manual, form: request, at: 4350ms, anytime: true, nodes: [a1], request: '{"type":"promote","home":"A","to":"A"}'}
  - {kind: manual, form: request, at: 4700ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"A","to":"C"}'}
  - {kind: manual, form: request, at: 5050ms, anytime: true, nodes: [a1], request: '{"type":"promote","home":"A","to":"A"}'}
measured: {hits: 10, runs: 36, plan: b187d5c6}
