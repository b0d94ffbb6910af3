format: 1
name: multi-master-1
title: "Multi-master store, stage 1: one durable node"
lab: multi-master
stage: 1
budget: 8m
disk-model: strict
{{if .Go}}seeds: {public: [1, 2, 3], secret: 9}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [S1, S2, S3, S4, S5, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
{{- if .Go}}
    seeds: {public: [1], secret: 2}
{{- end}}
    points: {F1: 12, R1: 4, S1: 2, S3: 2, S4: 2, S5: 2}
  - name: lost replies
    nemesis: lost-reply
    needs: F1
    requires: F2
    points: {F1: 4, S4: 6}
  - name: kills
    plan: kills.yaml
    needs: F1
    requires: F2
    points: {F2: 16, R1: 4, S2: 5, S4: 5}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    needs: F1
    requires: F2
    points: {R1: 4, S1: 4, S2: 8}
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
