format: 1
name: settlement-3
title: "Settlement, stage 3: payments between regions"
lab: settlement
stage: 3
budget: 8m
disk-model: strict
seeds: {public: [1]}
same-seeds: true
credit: pooled
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    seeds: {public: [1, 2]}
    time: 5s
    points: {F1: 20, L17: 5}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {F1: 20, A1: 10}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {A1: 5}
  # The search seldom gets to what follows. A violation in it costs the points of the search.
  - {name: unreliable links, plan: unreliable.yaml, seeds: {public: [1], secret: {{if .Go}}10{{else}}2{{end}}}, points: {L13: 0}}
  - {name: long outages, nemesis: [outages, partition, kill], time: 20s, rate: 20, seeds: {secret: 1}, points: {R1: 0}}
  # L17 notices if payments keep expiring after the cuts. They are too few of the requests to violate R1.
  - {name: long cuts, plan: long-cuts.yaml, time: 170s, rate: 20, seeds: {public: [1]{{if .Go}}, secret: 1{{end}}}, needs: F1, points: {R1: 0, L17: 5}}
search:
  points: 35
  guarantees: [L1, L2, L3, L7, L8, L9, L13, M1, R1]
  requires: [F1, F2]
{{.SearchWithoutOutages}}
