format: 1
name: queue-durable
title: "Queue, stage 1: a durable log"
lab: queue
stage: 1
{{- if .Go}}
disk-model: strict
seeds: {public: [1, 2, 3], secret: 3}
{{- else}}
seeds: {public: [1], secret: 1}
{{- end}}
budget: 10m
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {Q1: 5, Q2: 5, Q3: 5, Q4: 5}
  - name: lost replies
    plan: lost-replies.yaml
    needs: Q1
    points: {Q3: 10, Q4: 5}
  - name: kills
    plan: kills.yaml
    needs: Q1
    points: {Q2: 15, Q3: 10, R1: 5}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
    needs: Q1
    points: {Q2: 25, Q3: 10}
{{- else}}
  - name: quick restarts
    nemesis: restart-all
    needs: Q1
    points: {Q2: 25, Q3: 10}
{{- end}}
