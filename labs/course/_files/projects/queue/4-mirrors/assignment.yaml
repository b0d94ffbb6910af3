format: 1
name: queue-mirrors
title: "Queue, stage 4: regions and mirrors"
lab: queue
stage: 4
{{- if .Go}}
disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{- else}}
seeds: {public: [1], secret: 1}
{{- end}}
budget: 10m
time: 10s
tasks:
  - name: no faults
    nemesis: none
    needs: Q1
    points: {C1: 10, L1: 15}
  - name: region cut
    plan: cut.yaml
    time: 11s
    needs: Q1
    points: {A2: 20, Q2: 5, C1: 10}
  - name: one node down
    plan: one-node-down.yaml
    time: 15s
    needs: Q1
    points: {A1: 10}
  - name: lossy network
    plan: lossy.yaml
    needs: Q1
    points: {Q3: 5, Q4: 5, C1: 5}
  - name: {{if .Go}}power loss{{else}}restarts{{end}}
    plan: {{if .Go}}power-loss.yaml{{else}}restarts.yaml{{end}}
    needs: Q1
    points: {Q2: 10, C1: 5}
