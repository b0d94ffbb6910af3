format: 1
name: queue-replicated
title: "Queue, stage 2: replication"
lab: queue
stage: 2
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
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {F2: 10, A1: 8}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F2: 10, A1: 7}
search:
  points: 35
  guarantees: [Q1, Q2, Q3, Q4, M1, R1]
  requires: [F1, F2]
{{.Search}}
