format: 1
name: settlement-4
title: "Settlement, stage 4: receipts and proofs"
lab: settlement
stage: 4
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    time: 5s
    points: {L4: 20, L5: 20}
  - name: slow links
    plan: slow.yaml
    points: {L4: 5, L5: 5, L9: 5}
  - name: partitions
    plan: partitions.yaml
    points: {L4: 5, L5: 10, L9: 5}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
{{- else}}
  - name: restarts
    nemesis: restart-all
{{- end}}
    needs: L5
    points: {L4: 10, L5: 10, R1: 5}
