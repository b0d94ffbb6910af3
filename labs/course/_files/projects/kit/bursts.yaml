{{- $nodes := .Members ""}}{{$hold := printf "quality: {hold: true}, links: %s" (.Members "clients>") -}}
{{- if .Replicated -}}
# Requests are held back and then arrive together. Messages between nodes are delayed, and some arrive again much later.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 15s, nodes: {{$nodes}}, quality: {jitter: {{if .Regions}}20ms{{else}}40ms{{end}}}}
  - {kind: duplicate, form: late, at: 0s, for: 15s, nodes: {{$nodes}},
     quality: {late_per_mille: 100, late_within: 8s}}
{{- if .Go}}
  # Goroutines are delayed in the middle of their work.
  - {kind: starve, form: all, at: 0s, for: 12s, nodes: {{$nodes}}, starvation: {steps: 50, delay: 6ms}}
{{- end}}
{{- range .Times "0s" "600ms" 20}}
  - {kind: clog, at: {{.}}, for: 450ms, {{$hold}}}
{{- end}}
  # Clients time out, so that a retry arrives together with its original.
  - {kind: clog, at: 12s, for: 2500ms, {{$hold}}}
{{- else -}}
# Requests are held back and then arrive together. The node loses power as it serves some of these bursts.
format: 1
faults:
  # Clients time out, so that a retry arrives together with its original.
  - {kind: clog, at: 0s, for: 1900ms, {{$hold}}}
  - {kind: power-loss, at: 2s, for: 20ms, nodes: [n1], when: [8 acks or 200ms]}
  - {kind: clog, at: 2100ms, for: 1900ms, {{$hold}}}
  - {kind: power-loss, at: 4100ms, for: 20ms, nodes: [n1], when: [ack or 200ms]}
  # Writes overlap. The restarts that follow show whether the file has them in the order of their replies.
{{- if .Go}}
  - {kind: starve, at: 4200ms, for: 6400ms, nodes: [n1], starvation: {steps: 100, delay: 8ms}}
{{- end}}
{{- range .Times "4200ms" "400ms" 16}}
  - {kind: clog, at: {{.}}, for: 300ms, {{$hold}}}
{{- end}}
  # The power fails during an fsync, while other requests wait or read.
{{- range $i, $at := .Times "10600ms" "550ms" 6}}
  - {kind: clog, at: {{$at}}, for: 400ms, {{$hold}}}
{{- if $.Go}}
  - {kind: starve, at: {{index ($.Times "11s" "550ms" 6) $i}}, for: 50ms, nodes: [n1], starvation: {steps: 100, delay: 8ms}}
{{- end}}
  - {kind: power-loss, at: {{index ($.Times "11050ms" "550ms" 6) $i}}, for: 20ms, nodes: [n1],
     when: [{{index "234234" $i | printf "%c"}} fsyncs or 100ms, 200us]}
{{- end}}
{{- end}}
