format: 1
name: raft-2
title: "Raft, stage 2: log replication"
lab: raft
stage: 2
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
    points: {F1: 20, L1: 2, E1: 3, E2: 5}
  - name: each node cut off
    plan: each-node.yaml
    time: 33s
    needs: F1
    requires: F2
    points: {F2: 20, A1: 15}
  # The search seldom gets to these situations. A violation in them costs its points.
  - {name: re-elected leader, nemesis: [adversary, partition, clog, slow], nodes: 5, time: 20s,
     seeds: {public: [4]{{if .Go}}, secret: 5{{end}}}, points: {S7: 0}}
  - {name: bursts under load, plan: bursts.yaml, time: 7s, calm: 2s, clients: 12, rate: {{if .Go}}50{{else}}25{{end}},
     seeds: {public: [1, 2]{{if .Go}}, secret: 4{{end}}}, points: {S3: 0}}
  - {name: racing commits, plan: racing-commits.yaml, time: 4s, calm: 2s, clients: 24, rate: 100,
     seeds: {secret: {{if .Go}}2{{else}}1{{end}}}, points: {S3: 0}}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, S7, R1]
  requires: [F1, F2]
{{.Search}}
