format: 1
name: multi-master-3
title: "Multi-master store, stage 3: several ranges"
lab: multi-master
stage: 3
budget: 8m
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 2s
    needs: S1
    points: {S1: 10, R1: 5}
  - name: bad network
    plan: lossy.yaml
    time: 8s
    points: {S1: 10, S4: 10}
  - name: members down
    plan: members-down.yaml
    time: 13s
    needs: S1
    points: {A1: 20}
  - name: cut
    plan: cut.yaml
    time: 9s
    needs: S1
    points: {A1: 20}
  - name: group down
    plan: group-down.yaml
    time: 11s
    needs: S1
    points: {S2: 10, A1: 15}
