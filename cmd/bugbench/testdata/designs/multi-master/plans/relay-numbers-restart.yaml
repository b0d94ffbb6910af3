format: 1
faults:
  - {kind: duplicate, form: late, nodes: [c1, c2, c3], quality: {late_per_mille: 900, late_within: 3s}, at: 1s, for: 28s}
  - {kind: kill, form: one, nodes: [c3], at: 2s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 4s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 6s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 8s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 10s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 12s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 14s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 16s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 18s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 20s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 22s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 24s, for: 100ms}
  - {kind: kill, form: one, nodes: [c3], at: 26s, for: 100ms}
