# Two nodes with equal logs campaign in the same term, and only one of them may win.
# Each round waits for acknowledged writes, and n1 then stands for the current leader.
format: 1
faults:
{{- if .Regions}}
  # Group B is down, so that all cues come from group A.
  - {kind: kill, nodes: [n4, n5, n6], at: 0s, for: 3.9s}
{{- end}}
  # n2 and n3 cannot reach each other. n1 gets their requests at once, and then a second pair in case of a pre-vote.
  - {kind: clog, links: [clients>n1, clients>n2, clients>n3], at: 100ms, for: 400ms, assume: leader=n1,
     quality: {hold: true}, when: [8 acks]}
  - {kind: kill, nodes: [n1], at: 300ms, for: 100ms, assume: same, until: [2 candidates or 1200ms, 5ms]}
  - {kind: partition, links: [n2>n3, n3>n2], at: 300ms, for: 300ms, assume: same, until: [8 acks or 1s]}
  - {kind: clog, links: [n2>n1, n3>n1], at: 300ms, for: 130ms, assume: same, quality: {hold: true}}
{{- if .Go}}
  - {kind: starve, nodes: [n1], at: 430ms, for: 70ms, assume: same, starvation: {steps: 8, delay: 50us}}
{{- end}}
  - {kind: clog, links: [n2>n1, n3>n1], at: 430ms, for: 30ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n1, n3>n1], at: 460ms, for: 40ms, assume: same, quality: {hold: true}}
{{- range $i := 3}}{{if $i}}
  # n2 and n3 split the vote. n1 loses power {{if eq $i 1}}after{{else}}while{{end}} it saves its vote for n2, and then hears n3.
  - {kind: clog, links: [clients>n1, clients>n2, clients>n3], at: {{$i}}.1s, for: 470ms, assume: leader=n1,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n1>n2, n1>n3], at: {{$i}}.3s, for: 130ms, assume: same}
  - {kind: clog, links: [n2>n3, n3>n2], at: {{$i}}.3s, for: 100ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: clog, links: [n2>n1], at: {{$i}}.3s, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n3>n1], at: {{$i}}.3s, for: 230ms, assume: same, quality: {hold: true}}
  - {kind: partition, links: [n2>n3, n3>n2], at: {{$i}}.43s, for: 400ms, assume: same, until: [8 acks or 1s]}
  - {kind: clog, links: [n2>n1], at: {{$i}}.43s, for: 140ms, assume: same, quality: {hold: true}}
  - {kind: power-loss, nodes: [n1], at: {{$i}}.46s, for: 1ms, assume: same, drop_all: true
     {{- if eq $i 2}}, when: [fsync or 30ms]{{end}}}
{{- end}}{{end}}
  # n1 votes for n2, but that vote arrives only in the next term, in which n1 votes for n3.
  - {kind: clog, links: [clients>n1, clients>n2, clients>n3], at: 3.1s, for: 600ms, assume: leader=n1,
     quality: {hold: true}, when: [8 acks]}
  - {kind: partition, links: [n1>n2, n3>n1], at: 3.3s, for: 130ms, assume: same}
  - {kind: partition, links: [n1>n3], at: 3.3s, for: 330ms, assume: same}
  - {kind: clog, links: [n2>n3, n3>n2], at: 3.3s, for: 100ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: clog, links: [n2>n1], at: 3.3s, for: 130ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n1>n2, n3>n1], at: 3.43s, for: 230ms, assume: same, quality: {hold: true}}
  - {kind: clog, links: [n2>n3, n3>n2], at: 3.43s, for: 170ms, assume: same, quality: {hold: true},
     until: [2 candidates or 1200ms, 5ms]}
  - {kind: partition, links: [n2>n1], at: 3.43s, for: 270ms, assume: same}
  - {kind: kill, nodes: [n1], at: 3.46s, for: 140ms, assume: same}
  - {kind: partition, links: [n2>n3, n3>n2], at: 3.63s, for: 200ms, assume: same, until: [8 acks or 1s]}
