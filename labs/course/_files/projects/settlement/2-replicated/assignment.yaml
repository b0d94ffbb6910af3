format: 1
name: settlement-2
title: "Settlement, stage 2: replication"
lab: settlement
stage: 2
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
tasks:
  - name: slow links
    plan: slow.yaml
    points: {L1: 5, L3: 10, L8: 10, L9: 5}
  - name: partitions
    plan: partitions.yaml
    points: {L3: 10, L7: 5, L9: 10}
  - name: one node down
    plan: one-node-down.yaml
    time: 32s
    rate: 20
    seeds: {public: [1], secret: 1}
    needs: L7
    points: {A1: 20}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
{{- else}}
  - name: restarts
    nemesis: restart-all
{{- end}}
    needs: L7
    points: {L3: 5, L7: 15, R1: 5}
