format: 1
name: settlement-1
title: "Settlement, stage 1: double entry"
lab: settlement
stage: 1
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
  - name: kills
    plan: kills.yaml
    needs: F1
    requires: F2
    points: {F2: 35}
search:
  points: 35
  guarantees: [L1, L3, L7, L8, L9, M1, R1]
  requires: [F1, F2]
{{.Search}}
