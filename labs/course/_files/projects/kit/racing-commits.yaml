{{if .Go -}}
# Goroutines are held back at random points, while many entries are committed.
format: 1
faults:
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 4s, starvation: {steps: 200, delay: 40ms}}
{{- else -}}
# Messages arrive in bursts, so that many threads commit entries at once.
format: 1
faults:
{{- range 4}}
  - {kind: clog, nodes: [n1, n2, n3], at: {{.}}.1s, for: 200ms, quality: {hold: true}}
  - {kind: clog, nodes: [n1, n2, n3], at: {{.}}.6s, for: 200ms, quality: {hold: true}}
{{- end}}
{{- end}}
