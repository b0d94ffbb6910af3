# Every fsync in region A takes 210 ms, and A1 loses its leader. Candidates must wait for the votes.
format: 1
lab: multi-master
promise: O26 elections-succeed
run: {seed: 1, seeds: 9, time: 28s}
faults:
  - {kind: disk, form: slow, at: 1s, for: 25s, nodes: [a1, a2, a3], damage: {form: slow, delay: 210ms}}
  - {kind: kill, form: leader, at: 3s, for: 1s, role: leader of A1}
measured: {hits: 14, runs: 36, plan: b2bbf77c}
