# Two members leave a group. They must refer coordinators to the remaining one.
# No client is in their region, because routing a request would teach them the leader.
format: 1
lab: multi-master
promise: O16 refused-with-cause
run: {seed: 1, seeds: 13, actions: none, check: "O16,R4", time: 4s, rate: 60, clients: 2, nodes: 9}
faults:
  - {kind: manual, form: request, at: 200ms, nodes: [c3], request: '{"type":"members","group":"C1","out":["c1","c2"]}'}
  - {kind: manual, form: request, at: 600ms, nodes: [c3], request: '{"type":"members","group":"C1","out":["c1","c2"]}'}
  - {kind: manual, form: request, at: 1000ms, nodes: [c3], request: '{"type":"members","group":"C1","out":["c1","c2"]}'}
  - {kind: manual, form: request, at: 1400ms, nodes: [c3], request: '{"type":"members","group":"C1","out":["c1","c2"]}'}
  - {kind: manual, form: request, at: 1800ms, nodes: [c3], request: '{"type":"members","group":"C1","out":["c1","c2"]}'}
  - {kind: restart-all, at: 3s, for: 500ms, nodes: [a1, a2, a3, b1, b2, b3, c1, c2, c3]}
measured: {hits: 11, runs: 22, plan: 30c3f4ed}
