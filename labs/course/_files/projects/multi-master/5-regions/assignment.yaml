format: 1
name: multi-master-5
title: "Multi-master store, stage 5: regions and cuts"
lab: multi-master
stage: 5
budget: 8m
disk-model: strict
seeds: {public: [1]}
same-seeds: true
credit: pooled
time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {F1: 20, S7: 10}
  - name: cut
    plan: cut.yaml
    time: 17s
    needs: F1
    requires: F2
    points: {F2: 20, A1: 10}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    requires: F2
    points: {A1: 5}
  # The search seldom gets to this situation. A violation in it costs the points of the search.
  - {name: long cuts, plan: long-cuts.yaml, time: 170s, rate: 20, seeds: {secret: 1}, points: {R1: 0}}
search:
  points: 35
  guarantees: [S1, S2, S3, S4, S5, S6, M1, R1]
  requires: [F1, F2]
{{.Search}}
