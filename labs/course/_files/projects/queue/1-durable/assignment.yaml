format: 1
name: queue-durable
title: "Queue, stage 1: a durable log"
lab: queue
stage: 1
disk-model: strict
{{- if .Go}}
seeds: {public: [1, 2, 3], secret: 9}
{{- else}}
seeds: {public: [1], secret: 1}
{{- end}}
budget: 8m
time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [Q1, Q2, Q3, Q4, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
{{- if .Go}}
    seeds: {public: [1], secret: 2}
{{- end}}
    points: {F1: 12, R1: 4, Q1: 2, Q2: 2, Q3: 2, Q4: 2}
  - name: lost replies
    plan: lost-replies.yaml
    needs: F1
    requires: F2
    points: {F1: 4, Q3: 4, Q4: 2}
  - name: kills
    plan: kills.yaml
    needs: F1
    requires: F2
    points: {F2: 16, R1: 4, Q2: 5, Q3: 5}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    needs: F1
    requires: F2
    points: {R1: 4, Q2: 8, Q3: 4}
  - name: bursts
    plan: bursts.yaml
{{- .Fallback "nemesis: [pause, kill]"}}
    time: 15s
{{- if .Go}}
    rate: 80
{{- end}}
    clients: 30
    seeds: {public: [1], secret: {{if .Go}}7{{else}}0{{end}}}
    points: {R1: 0} # its runs count for clean
