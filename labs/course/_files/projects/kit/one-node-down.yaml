{{if .Regions -}}
# Each node in turn is down for 7.5 s, together with one node of the other group.
format: 1
faults:
  - {kind: kill, form: minority, at: 0s, for: 7500ms, nodes: [n1, n5]}
  - {kind: kill, form: minority, at: 7600ms, for: 7500ms, nodes: [n2, n6]}
  - {kind: kill, form: minority, at: 15200ms, for: 7500ms, nodes: [n3, n4]}
{{- else -}}
# Each node in turn is down for 7.5 s.
format: 1
faults:
  - {kind: kill, form: one, at: 0s, for: 7500ms, nodes: [n1]}
  - {kind: kill, form: one, at: 7600ms, for: 7500ms, nodes: [n2]}
  - {kind: kill, form: one, at: 15200ms, for: 7500ms, nodes: [n3]}
{{- end}}
