# Messages arrive in bursts and twice, while {{if .Go}}goroutines are held back at random points and {{end}}leaders change.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 7s, quality: {duplicate_per_mille: 200, late_per_mille: 200, late_within: 4s}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 3s, starvation: {steps: 200, delay: 40ms}}
{{- end}}
  - {kind: clog, nodes: [n1, n2, n3], at: 500ms, for: 200ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1], at: 1200ms, for: 1100ms, assume: leader=n1, quality: {hold: true}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 3s, for: 1500ms, starvation: {steps: 8, delay: 50us}}
{{- end}}
  - {kind: clog, nodes: [n1], at: 3200ms, for: 1100ms, assume: leader=n1, quality: {hold: true}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 4500ms, for: 2500ms, starvation: {steps: 200, delay: 40ms}}
{{- end}}
  # A follower returns with a higher term, and the same leader may be elected again.
  - {kind: clog, nodes: [n2], at: 4500ms, for: 1100ms, assume: leader=n1, quality: {hold: true}}
