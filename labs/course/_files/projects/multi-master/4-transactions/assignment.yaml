format: 1
name: multi-master-4
title: "Multi-master store, stage 4: transactions across ranges"
lab: multi-master
stage: 4
budget: 8m
disk-model: strict
seeds: {public: [1]}
same-seeds: true
credit: pooled
time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 2s
    points: {F1: 30}
  - name: coordinator down
    plan: coordinator-down.yaml
    time: 29s
    seeds: {public: [1], secret: {{if .Go}}2{{else}}1{{end}}} # only some crashes hit a commit in progress
    needs: F1
    requires: F2
    points: {A1: 10}
  - name: cut
    plan: cut.yaml
    seeds: {public: [1, 2], secret: 1}
    needs: F1
    requires: F2
    points: {F2: 15, A1: 10}
  # The search seldom gets to these situations. A violation in them costs the points of the search.
  - {name: long cuts, plan: long-cuts.yaml, time: 170s, rate: 20, seeds: {secret: {{if .Go}}6{{else}}1{{end}}}, points: {R1: 0}}
  - {name: long outages, nemesis: [outages, partition, kill], time: 20s, rate: 20, seeds: {secret: 1}, points: {R1: 0}}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, M1, R1]
  requires: [F1, F2]
{{.SearchWithoutOutages}}
