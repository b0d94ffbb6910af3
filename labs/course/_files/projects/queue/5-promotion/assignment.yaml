format: 1
name: queue-promotion
title: "Queue, stage 5: promotion"
lab: queue
stage: 5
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
    points: {P1: 5, P2: 10, P3: 5, C1: 5}
  - name: region cut
    plan: cut.yaml
    time: 12s
    needs: Q1
    points: {A2: 15, P2: 5, P3: 15, Q2: 5}
  - name: lossy network
    plan: lossy.yaml
    needs: Q1
    points: {P1: 5, Q3: 5, Q4: 5}
  - name: {{if .Go}}power loss{{else}}restarts{{end}}
    plan: {{if .Go}}power-loss.yaml{{else}}restarts.yaml{{end}}
    time: 14s
    needs: Q1
    points: {P1: 5, P2: 5, P3: 10}
