format: 1
name: queue-consumer-groups
title: "Queue, stage 3: consumer groups"
lab: queue
stage: 3
budget: 8m
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
credit: pooled
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 30}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F1: 20, A1: 15}
  # The search seldom gets to this situation. A violation in it costs the points of the search.
  - {name: clock jumps, plan: clock-jumps.yaml, time: 15s, rate: 12, seeds: {secret: {{if .Go}}3{{else}}1{{end}}}, points: {R1: 0}}
search:
  points: 35
  guarantees: [Q1, Q2, Q3, Q4, G1, G2, G3, G4, M1, R1]
  requires: [F1, F2]
{{.Search}}
