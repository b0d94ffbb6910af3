format: 1
name: queue-consumer-groups
title: "Queue, stage 3: consumer groups"
lab: queue
stage: 3
{{- if .Go}}
disk-model: strict
seeds: {public: [1, 2], secret: 2}
{{- else}}
seeds: {public: [1], secret: 1}
{{- end}}
budget: 10m
time: 10s
tasks:
  - name: no faults
    nemesis: none
    needs: Q1
    points: {G1: 10, G2: 10, G3: 5, G4: 15}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: G1
    points: {G2: 15, G3: 5, Q2: 5, A1: 5}
  - name: lossy network
    plan: lossy.yaml
    needs: G1
    points: {G2: 5, G3: 5}
  - name: {{if .Go}}power loss{{else}}restarts{{end}}
    plan: {{if .Go}}power-loss.yaml{{else}}restarts.yaml{{end}}
    needs: G1
    points: {G2: 5, G3: 10, G4: 5}
