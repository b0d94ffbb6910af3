format: 1
name: settlement-4
title: "Settlement, stage 4: receipts and proofs"
lab: settlement
stage: 4
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [L1, L3, L4, L5, L7, L8, L9, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 5s
    points: {F1: 20, L4: 5, L5: 5}
  - name: slow links
    plan: slow.yaml
    needs: F1
    points: {F1: 6, L4: 2, L5: 2, L9: 2}
  - name: partitions
    plan: partitions.yaml
    needs: F1
    points: {F1: 6, L4: 2, L5: 3, L9: 2}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    needs: F1
    points: {F1: 6, R1: 3, L4: 2, L5: 2}
{{- if .Go}}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 14}
    needs: F1
    points: {L4: 2, L5: 2, R1: 2}
  - name: five nodes
    nemesis: adversary,partition,clog,slow,power-loss
    nodes: 5
    time: 20s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    points: {L4: 2, L5: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary,partition,clog,slow,power-loss
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    points: {L4: 4, L5: 4, R1: 4}
{{- end}}
  - name: bursts
    plan: bursts.yaml
    time: 15s
{{- if .Go}}
    rate: 60
{{- end}}
    clients: 30
    seeds: {public: [1], secret: {{if .Go}}5{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
