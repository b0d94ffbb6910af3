format: 1
name: multi-master-1
title: "Multi-master store, stage 1: one durable node"
lab: multi-master
stage: 1
budget: 8m
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 3}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {S1: 10, S3: 10, S4: 10, S5: 10}
  - name: lost replies
    nemesis: lost-reply
    needs: S1
    points: {S4: 10}
  - name: kills
    plan: kills.yaml
    points: {S2: 10, S4: 15}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
    points: {S1: 10, S2: 15}
{{- else}}
  - name: restarts
    nemesis: restart-all
    points: {S1: 10, S2: 15}
{{- end}}
