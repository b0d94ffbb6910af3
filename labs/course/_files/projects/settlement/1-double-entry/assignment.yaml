format: 1
name: settlement-1
title: "Settlement, stage 1: double entry"
lab: settlement
stage: 1
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    points: {L1: 10, L3: 10, L8: 10, L9: 5}
  - name: lost replies
    nemesis: lost-reply
    points: {L3: 10}
  - name: kills
    plan: kills.yaml
    points: {L1: 5, L3: 10, L7: 10, R1: 5}
{{- if .Go}}
  - name: power loss
    plan: power-loss.yaml
{{- else}}
  - name: restarts
    nemesis: restart-all
{{- end}}
    points: {L3: 5, L7: 20}
