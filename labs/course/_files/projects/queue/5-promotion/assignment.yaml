format: 1
name: queue-promotion
title: "Queue, stage 5: promotion"
lab: queue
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
    seeds: {public: [1, 2]}
    needs: F1
    points: {F1: 25, L1: 5}
  - name: region cut
    plan: cut.yaml
    time: 12s
    needs: F1
    points: {F1: 15, A2: 10, A1: 5}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    needs: F1
    points: {A1: 5}
  # The search seldom gets to this situation. A violation in it costs the points of the search.
  - {name: lost majority, plan: lost-majority.yaml, time: 16s, seeds: {public: [1], secret: 1}, points: {R1: 0}}
search:
  points: 35
  guarantees: [Q1, Q2, Q3, Q4, P1, P2, P3, C1, M1, R1]
  requires: F1
{{.Search}}
