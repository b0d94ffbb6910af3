format: 1
name: multi-master-2
title: "Multi-master store, stage 2: a replicated range"
lab: multi-master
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
    points: {F2: 20, A1: 15}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, M1, R1]
  requires: [F1, F2]
{{.Search}}
