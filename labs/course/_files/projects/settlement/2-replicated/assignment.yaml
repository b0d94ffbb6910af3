format: 1
name: settlement-2
title: "Settlement, stage 2: replication"
lab: settlement
stage: 2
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
    points: {F1: 30}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {F2: 20, A1: 15}
search:
  points: 35
  guarantees: [L1, L3, L7, L8, L9, M1, R1]
  requires: [F1, F2]
{{.Search}}
