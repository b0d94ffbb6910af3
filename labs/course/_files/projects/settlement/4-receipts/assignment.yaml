format: 1
name: settlement-4
title: "Settlement, stage 4: receipts and proofs"
lab: settlement
stage: 4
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
    time: 5s
    points: {F1: 30}
  - name: partitions
    plan: partitions.yaml
    needs: F1
    points: {F1: 30}
  - name: one node down
    plan: one-node-down.yaml
    time: 23s
    seeds: {public: [1]}
    needs: F1
    points: {A1: 5}
{{- if not .OwnConsensus}}{{/* Otherwise the tasks for the consensus include this one. */}}
  # The search seldom gets to this situation. A violation in it costs the points of the search.
  - {name: racing commits, plan: racing-commits.yaml, time: 4s, calm: 2s, clients: 24, rate: 100,
     seeds: {secret: {{if .Go}}10{{else}}2{{end}}}, points: {R1: 0}}
{{- end}}
search:
  points: 35
  guarantees: [L1, L3, L4, L5, L7, L8, L9, M1, R1]
  requires: F1
{{.Search}}
