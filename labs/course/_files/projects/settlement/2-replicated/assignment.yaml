format: 1
name: settlement-2
title: "Settlement, stage 2: replication"
lab: settlement
stage: 2
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [L1, L3, L7, L8, L9, M1, R1]}
tasks:
  - name: slow links
    plan: slow.yaml
    points: {F1: 14, R1: 2, L1: 2, L3: 2, L8: 2, L9: 2}
  - name: partitions
    plan: partitions.yaml
    needs: F1
    requires: F2
    points: {F1: 4, L3: 2, L7: 2, L9: 3}
  - name: one node down
    plan: one-node-down.yaml
    time: 32s
    rate: 20
    needs: F1
    requires: F2
    points: {F2: 10, A1: 10}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    needs: F1
    requires: F2
    points: {F1: 3, L3: 2, L7: 4}
{{- if .Go}}
  - name: contested elections
    plan: elections.yaml
    time: 26s
    rate: 20
    seeds: {public: [1, 2], secret: 10}
    needs: F1
    requires: F2
    points: {L7: 2, R1: 2}
  - name: conflicting logs
    plan: conflicts.yaml
    time: 24s
    rate: 24
    seeds: {public: [1, 2], secret: 8}
    needs: F1
    requires: F2
    points: {L7: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 25s
    rate: 20
    seeds: {public: [1, 2], secret: 18}
    needs: F1
    requires: F2
    points: {L7: 2, R1: 2}
  - name: five nodes
    nemesis: adversary,partition,clog,slow,power-loss
    nodes: 5
    time: 25s
    rate: 20
    seeds: {public: [1], secret: 9}
    needs: F1
    requires: F2
    points: {L7: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary,partition,clog,slow,power-loss
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    time: 20s
    rate: 20
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {L7: 8, R1: 8}
{{- end}}
  - name: bursts
    plan: bursts.yaml
    time: 15s
{{- if .Go}}
    rate: 60
{{- end}}
    clients: 30
    seeds: {public: [1], secret: {{if .Go}}9{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
