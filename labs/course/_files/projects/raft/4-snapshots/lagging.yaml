# A slow follower gets snapshots late and twice, and also snapshots that it no longer needs.
format: 1
faults:
  - {kind: duplicate, form: late, nodes: [n1, n2, n3], at: 0s, for: 6500ms, quality: {late_per_mille: 150, late_within: 2s}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n3], at: 0s, for: 3s, assume: leader=n1, starvation: {steps: 200, delay: 40ms}}
  - {kind: starve, nodes: [n2], at: 0s, for: 3s, assume: same, starvation: {steps: 30, delay: 30ms}}
{{- end}}
  - {kind: slow, links: [n1>n2], at: 0s, for: 3s, assume: leader=n1, quality: {jitter: 300ms}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n3], at: 3500ms, for: 3s, assume: leader=n1, starvation: {steps: 200, delay: 40ms}}
  - {kind: starve, nodes: [n2], at: 3500ms, for: 3s, assume: same, starvation: {steps: 30, delay: 30ms}}
{{- end}}
  - {kind: clog, links: [n1>n2], at: 3700ms, for: 450ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n1], at: 4400ms, for: 450ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n2], at: 5100ms, for: 450ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n1], at: 5800ms, for: 450ms, assume: same, quality: {hold: true}}
