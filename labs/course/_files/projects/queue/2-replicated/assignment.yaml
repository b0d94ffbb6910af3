format: 1
name: queue-replicated
title: "Queue, stage 2: replication"
lab: queue
stage: 2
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
    points: {Q2: 5, Q3: 5, Q4: 5}
  - name: one node down
    plan: one-node-down.yaml
    time: 22s
    needs: Q1
    points: {Q2: 5, A1: 15}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: Q1
    points: {Q2: 20, A1: 10}
  - name: lossy network
    plan: lossy.yaml
    needs: Q1
    points: {Q3: 10, Q4: 5}
  - name: {{if .Go}}power loss{{else}}restarts{{end}}
    plan: {{if .Go}}power-loss.yaml{{else}}restarts.yaml{{end}}
    needs: Q1
    points: {Q2: 10, Q3: 5, R1: 5}
