format: 1
name: settlement-5
title: "Settlement, stage 5: compliance"
lab: settlement
stage: 5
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
    time: 8s
    points: {F1: 20, L17: 5}
  - name: cut
    plan: cut.yaml
    time: 21s
    needs: F1
    points: {F1: 20, A1: 10}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    points: {A1: 5}
  # The search seldom gets to this situation. A violation in it costs the points of the search.
  # L17 notices if payments keep expiring after the cuts. They are too few of the requests to violate R1.
  - {name: long cuts, plan: long-cuts.yaml, time: 170s, rate: 20, seeds: {public: [1]{{if .Go}}, secret: 1{{end}}}, needs: F1, points: {R1: 0, L17: 5}}
search:
  points: 35
  guarantees: [L1, L2, L3, L4, L5, L7, L8, L9, L12, L13, M1, R1]
  requires: F1
{{.Search}}
