format: 1
name: multi-master-4
title: "Multi-master store, stage 4: transactions across ranges"
lab: multi-master
stage: 4
budget: 8m
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 2s
    seeds: {public: [1]}
    needs: S1
    points: {S4: 5, S5: 5}
  - name: contention
    plan: contention.yaml
    time: 7s
    needs: R1
    points: {S1: 15, S3: 5}
  - name: crashes
    plan: crashes.yaml
    needs: S1
    points: {S3: 5, S4: 5, S6: 10}
  - name: coordinator down
    plan: coordinator-down.yaml
    time: 11s
    needs: S1
    points: {A1: 5, S6: 5}
  - name: cut
    plan: cut.yaml
    seeds: {public: [1], secret: 1}
    needs: S1
    points: {A1: 40}
