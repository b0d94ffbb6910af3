{{- $conditions := "rate: 40"}}{{if not .Regions}}{{$conditions = "rate: 20, calm: 2s"}}{{end}}
{{- $seeds := "{public: [1], secret: 1}"}}{{$many := $seeds}}
{{- if and .Go (not .Regions)}}{{$seeds = "{public: [1], secret: 2}"}}{{$many = "{public: [1, 2, 3], secret: 3}"}}{{end}}
  # These tasks test your consensus where the search seldom gets. A violation in them costs the points of the search.
  - {name: split votes, plan: split-votes.yaml, time: {{if .Regions}}16s{{else}}12s{{end}}, {{$conditions}},
     seeds: {{$seeds}}, points: {R1: 0}}
  - {name: diverging logs, plan: diverging-logs.yaml, time: {{if .Regions}}30s{{else}}22s{{end}}, {{$conditions}},
     seeds: {{$seeds}}, points: {R1: 0}}
{{- if not .Regions}}
  - {name: false majorities, plan: false-majorities.yaml, nodes: 5, time: 15s, {{$conditions}},
     seeds: {{$many}}, points: {R1: 0}}
  - {name: racing commits, plan: racing-commits.yaml, time: 4s, rate: 100, clients: 24, calm: 2s,
     seeds: {{$many}}, points: {R1: 0}}
{{- end}}
