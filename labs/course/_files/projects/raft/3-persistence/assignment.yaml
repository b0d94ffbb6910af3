format: 1
name: raft-3
title: "Raft, stage 3: persistence"
lab: raft
stage: 3
budget: 8m
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
credit: pooled
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {F1: 25, L1: 5}
  - name: all nodes crash
    plan: kills.yaml
    time: 14s
    needs: F1
    requires: F2
    points: {F2: 35}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, S7, R1]
  requires: [F1, F2]
{{.Search}}
