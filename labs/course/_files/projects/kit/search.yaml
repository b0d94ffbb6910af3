  faults: [{{.Faults}}]
  work:
    public: {{if .Raft}}8s{{else}}9s{{end}}
{{- if .Go}}
    secret: {{if .Raft}}75s{{else if .Replicated}}61s{{else}}29s{{end}}
{{- else}}
    secret: {{if .Raft}}150s{{else if and .Replicated (not .Regions)}}165s{{else}}103s{{end}}
{{- end}}
  variants:
{{- $crash := ""}}{{if .Crashes}}{{$crash = ", power-loss"}}{{end}}
{{- if .Regions}}
    - {time: 20s, rate: 12, share: 3}
    - {preset: noise, time: 15s, rate: 18, share: 3}
    - {preset: outages, faults: [partition, kill], {{if .Go}}time: 20s, {{end}}rate: 20, share: 3}
{{- else if .Replicated}}
    - {time: 20s, rate: 12, share: 3}
    - {preset: adversary, faults: [partition, clog, slow{{$crash}}], nodes: 5, time: 20s, rate: 10, share: {{if .Raft}}4{{else}}2{{end}}}
{{- if .Raft}}
    - {preset: noise, time: 8s, calm: 2s, rate: 40, clients: 18, share: 4,
       faults: [clog, duplicate, duplicate:within=8s{{if .Go}}, starve:kill=false{{end}}{{$crash}}]}
{{- else}}
    - {preset: noise, rate: 30, clients: 18, share: 4}
{{- end}}
    - {preset: outages, faults: [partition, pause{{if .Crashes}}, kill{{end}}], rate: 12}
{{- if .Raft}}
    - {preset: noise, nodes: 5, calm: 2s, rate: 12, share: 2}
{{- end}}
{{- else}}
    - {time: 8s, share: 4}
    - {preset: noise, time: 6s, rate: 80, clients: 30, share: 2}
    - {preset: outages, faults: [kill, pause], rate: 20}
{{- end}}
{{- if not .Raft}}
    - {preset: conflicts, faults: [kill{{if .Go}}, starve:kill=false{{end}}], time: 10s{{if not .Regions}}, calm: 2s, rate: 60{{end}}}
{{- end}}
