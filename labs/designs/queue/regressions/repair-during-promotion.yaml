# A repair truncated a mirror after a promotion had surveyed it. The promoted region then reused the dropped offsets.
format: 1
lab: queue
promise: Q2 position-agreement
run: {seed: 9, seeds: 20, actions: "bit-flip,split,merge", check: "Q2,R4", time: 2s}
faults:
  - {kind: manual, form: request, at: 2600ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"B","to":"C"}'}
  - {kind: manual, form: request, at: 2950ms, anytime: true, nodes: [b1], request: '{"type":"promote","home":"B","to":"B"}'}
  - {kind: manual, form: request, at: 3300ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"B","to":"C"}'}
  - {kind: manual, form: request, at: 3650ms, anytime: true, nodes: [b1], request: '{"type":"promote","home":"B","to":"B"}'}
  - {kind: manual, form: request, at: 4000ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"B","to":"C"}'}
  - {kind: manual, form: request, at: 4350ms, anytime: true, nodes: [b1], request: '{"type":"promote","home":"B","to":"B"}'}
  - {kind: manual, form: request, at: 4700ms, anytime: true, nodes: [c1], request: '{"type":"promote","home":"B","to":"C"}'}
  - {kind: manual, form: request, at: 5050ms, anytime: true, nodes: [b1], request: '{"type":"promote","home":"B","to":"B"}'}
measured: {hits: 2, runs: 66, plan: 8f3ab3b4}
seeds_suffice: TestRepairDoesNotTruncateASurveyedMirror always hits this bug
