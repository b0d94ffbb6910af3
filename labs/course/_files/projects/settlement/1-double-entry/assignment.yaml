format: 1
name: settlement-1
title: "Settlement, stage 1: double entry"
lab: settlement
stage: 1
disk-model: strict
{{if .Go}}seeds: {public: [1, 2, 3], secret: 9}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [L1, L3, L7, L8, L9, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
{{- if .Go}}
    seeds: {public: [1], secret: 2}
{{- end}}
    points: {F1: 12, R1: 4, L1: 2, L3: 2, L8: 2, L9: 2}
  - name: lost replies
    nemesis: lost-reply
    needs: F1
    requires: F2
    points: {F1: 4, L3: 6}
  - name: kills
    plan: kills.yaml
    needs: F1
    requires: F2
    points: {F2: 16, R1: 4, L1: 2, L3: 4, L7: 4}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    needs: F1
    requires: F2
    points: {R1: 4, L3: 4, L7: 8}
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
