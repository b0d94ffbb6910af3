format: 1
name: queue-mirrors
title: "Queue, stage 4: regions and mirrors"
lab: queue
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
    points: {F1: 20, L1: 10}
  - name: region cut
    plan: cut.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {F2: 20, A2: 8}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {A1: 7}
  # The search seldom gets to these situations. A violation in them costs the points of the search.
  - {name: lost majority, plan: lost-majority.yaml, time: 16s, seeds: {public: [1, 2], secret: {{if .Go}}8{{else}}2{{end}}}, points: {R1: 0}}
  - {name: long outages, nemesis: [outages, partition, kill], time: 20s, rate: 20, seeds: {secret: 1}, points: {R1: 0}}
search:
  points: 35
  guarantees: [Q1, Q2, Q3, Q4, C1, M1, R1]
  requires: [F1, F2]
{{.SearchWithoutOutages}}
