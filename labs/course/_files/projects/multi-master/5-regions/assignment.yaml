format: 1
name: multi-master-5
title: "Multi-master store, stage 5: regions and cuts"
lab: multi-master
stage: 5
budget: 8m
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    needs: R1
{{- if .Go}}
    points: {S1: 10, S4: 10, S7: 20}
{{- else}}
    points: {S1: 15, S4: 15}
{{- end}}
  - name: cut
    plan: cut.yaml
    time: 12s
    needs: S1
    points: {A1: {{if .Go}}25{{else}}35{{end}}}
  - name: broken move
    plan: broken-move.yaml
    time: 5s
    needs: S1
    points: {S2: 10, S6: 5, R1: 10}
  - name: late copies
    plan: late-copies.yaml
    needs: R1
    points: {S1: 10}
