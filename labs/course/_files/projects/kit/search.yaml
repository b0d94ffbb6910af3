  faults: [{{.Faults}}]
  work:
    public: {{if .NoOutages}}8250ms{{else if and .Replicated (not .Raft)}}11s{{else}}10s{{end}}
{{- if and .Go .OwnConsensus}}{{/* The tasks for the consensus take the rest of the CPU time. */}}
    secret: {{if .NoOutages}}40s{{else if .Regions}}54s{{else}}60s{{end}}
{{- else if .Go}}
    secret: {{if .Raft}}81s{{else if .NoOutages}}46s{{else if .Regions}}61s{{else if .Replicated}}72s{{else}}33s{{end}}
{{- else}}
    secret: {{if .Raft}}170s{{else if .NoOutages}}85s{{else if .Regions}}100s{{else if .Replicated}}190s{{else}}115s{{end}}
{{- end}}
  variants:
{{- $crash := ""}}{{if .Crashes}}{{$crash = ", power-loss"}}{{end}}
{{- if .Regions}}
    - {time: 20s, rate: 12, share: 3}
    - {preset: noise, time: 15s, rate: 18, share: 3}
{{- if not .NoOutages}}
    - {preset: outages, faults: [partition, kill], {{if .Go}}time: 20s, {{end}}rate: 20, share: 3}
{{- end}}
{{- else if .Replicated}}
    - {time: 20s, rate: 12, share: {{if and .Raft .Go}}2{{else}}3{{end}}}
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
    - {preset: conflicts, faults: [{{if .Crashes}}kill{{else}}pause{{end}}{{if .Go}}, starve:kill=false{{end}}], time: 10s
       {{- if not .Regions}}, calm: 2s, rate: {{if .Raft}}20{{else}}60{{end}}{{end}}}
{{- $light := "time: 10s, calm: 2s, rate: 20"}}{{if .Regions}}{{$light = "time: 6s, rate: 12"}}{{end}}
{{- if .Crashes}}
    - {preset: sweep, faults: [kill, power-loss, stall], {{$light}}}
{{- end}}
{{- if .Replicated}}
    - {preset: message-types, faults: [loss, slow], {{$light}}}
{{- end}}
