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
    time: 11s
    needs: F1
    requires: F2
    points: {A1: 10}
  - name: cut
    plan: cut.yaml
    needs: F1
    requires: F2
    points: {F2: 15, A1: 10}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, M1, R1]
  requires: [F1, F2]
{{.Search}}
