format: 1
name: raft-3
title: "Raft, stage 3: persistence"
lab: raft
stage: 3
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
    points: {F1: 25, L1: 5}
  - name: all nodes crash
    plan: kills.yaml
    time: 14s
    needs: F1
    requires: F2
    points: {F2: 30}
  - name: each node cut off
    plan: each-node.yaml
    time: 33s
    seeds: {public: [1]}
    needs: F1
    points: {A1: 5}
  # The search seldom gets to these situations. A violation in them costs its points.
  - {name: split votes, plan: split-votes.yaml, time: 12s, calm: 2s, rate: 20,
     seeds: {public: [1]{{if .Go}}, secret: 2{{end}}}, points: {S2: 0}}
  - {name: re-elected leader, nemesis: [adversary, partition, clog, slow], nodes: 5, time: 20s,
     seeds: {public: [4]}, points: {S7: 0}}
  - {name: bursts under load, plan: bursts.yaml, time: 7s, calm: 2s, clients: 12, rate: {{if .Go}}50{{else}}25{{end}},
     seeds: {public: [1, 2]{{if .Go}}, secret: 4{{end}}}, points: {S3: 0}}
  - {name: duplicates and power loss, nemesis: [noise, duplicate, power-loss], time: 8s, calm: 2s, clients: 18, rate: 40,
     seeds: {secret: {{if .Go}}11{{else}}2{{end}}}, points: {S6: 0}}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, S7, R1]
  requires: [F1, F2]
{{.Search}}
