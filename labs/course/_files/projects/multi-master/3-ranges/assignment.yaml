format: 1
name: multi-master-3
title: "Multi-master store, stage 3: several ranges"
lab: multi-master
stage: 3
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
  - name: members down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {A1: 10}
  - name: cut
    plan: cut.yaml
    time: 9s
    needs: F1
    requires: F2
    points: {F2: 15, A1: 5}
  - name: group down
    plan: group-down.yaml
    time: 17s
    needs: F1
    requires: F2
    points: {A1: 5}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, M1, R1]
  requires: [F1, F2]
{{.Search}}
