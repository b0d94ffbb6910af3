format: 1
name: raft-1
title: "Raft, stage 1: leader election"
lab: raft
stage: 1
budget: 8m
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
credit: pooled
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    needs: F1
    points: {F1: 20, L1: 5, E1: 5}
  - name: each node cut off
    plan: each-node.yaml
    time: 33s
    needs: F1
    requires: F2
    points: {F2: 20, A1: 15}
  # The search seldom gets to this situation. A violation in it costs its points.
  - {name: racing votes, nemesis: [noise, clog, duplicate{{if .Go}}, starve:kill=false{{end}}], time: 8s, calm: 2s,
     seeds: {secret: {{if .Go}}18{{else}}2{{end}}}, points: {S2: 0}}
search:
  points: 35
  guarantees: [S1, S2, R1]
  requires: [F1, F2]
{{.Search}}
