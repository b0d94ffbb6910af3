  faults: [{{.Faults}}]
  work: {public: 8s, secret: {{if .Raft}}85s{{else if .Replicated}}50s{{else}}25s{{end}}}
  variants:
{{- if .Regions}}
    - {time: 20s, rate: 12, share: 3}
    - {preset: noise, time: 15s, rate: 18, share: 3}
    - {preset: outages, faults: [partition, kill], time: 20s, rate: 20, share: 3}
{{- else if .Replicated}}
    - {time: 20s, rate: 12, share: 3}
    - {preset: adversary, faults: [partition, clog, slow{{if .Crashes}}, power-loss{{end}}], nodes: 5, time: 20s, rate: 10, share: 4}
    - {preset: noise, {{if .Raft}}calm: 2s, {{end}}rate: 30, clients: 18, share: 4}
    - {preset: outages, faults: [partition, pause{{if .Crashes}}, kill{{end}}], rate: 12}
{{- if .Raft}}
    - {preset: noise, nodes: 5, calm: 2s, rate: 12, share: 2}
{{- end}}
{{- else}}
    - {time: 8s, share: 4}
    - {preset: noise, time: 6s, rate: 80, clients: 30, share: 2}
    - {preset: outages, faults: [kill, pause], rate: 20}
{{- end}}
