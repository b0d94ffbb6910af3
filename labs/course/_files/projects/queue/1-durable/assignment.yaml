format: 1
name: queue-durable
title: "Queue, stage 1: a durable log"
lab: queue
stage: 1
budget: 8m
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
credit: pooled
time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {F1: 30}
  - name: kills
    plan: kills.yaml
    needs: F1
    requires: F2
    points: {F2: 35}
search:
  points: 35
  guarantees: [Q1, Q2, Q3, Q4, M1, R1]
  requires: [F1, F2]
{{.Search}}
