# {{if .Go}}Goroutines{{else}}Messages and nodes{{end}} are held back while leaders change, so code that releases its lock acts on old state.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 24s, quality: {duplicate_per_mille: 100, late_per_mille: 50, late_within: 3s}}
  # Requests of several candidates arrive at once.
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 4s, starvation: {steps: 8, delay: 50us}}
{{- end}}
  - {kind: clog, nodes: [n1, n2, n3], at: 0s, for: 1100ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1, n2, n3], at: 1300ms, for: 1100ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1, n2, n3], at: 2600ms, for: 1100ms, quality: {hold: true}}
  # A delay may outlast a term.
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 4s, for: 12s, starvation: {steps: 30, delay: 100ms}}
{{- end}}
{{- range .Times "4s" "2s" 6}}
  - {kind: clog, nodes: [n1], at: {{.}}, for: 1100ms, assume: leader=n1, quality: {hold: true}}
{{- end}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 16s, for: 8s, starvation: {steps: 100, delay: 400ms}}
{{- else}}
{{- range .Times "16s" "2s" 4}}
  - {kind: pause, nodes: [n1], at: {{.}}, for: 1100ms, assume: leader=n1}
{{- end}}
{{- end}}
