format: 1
name: multi-master-2
title: "Multi-master store, stage 2: a replicated range"
lab: multi-master
stage: 2
budget: 8m
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {S1: 10, S4: 5}
  - name: partitions
    plan: partitions.yaml
    points: {S1: 20, S4: 5}
  - name: slow links
    plan: slow.yaml
    time: 8s
    points: {S1: 5, S3: 10}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
{{- else}}
  - name: restarts
    nemesis: restart-all
{{- end}}
    time: 8s
    needs: S1
    points: {S2: 15, S4: 5}
  - name: one node down
    plan: one-node-down.yaml
    time: 22s
    needs: S1
    points: {A1: 20, R1: 5}
