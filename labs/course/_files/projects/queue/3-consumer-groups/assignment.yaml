format: 1
name: queue-consumer-groups
title: "Queue, stage 3: consumer groups"
lab: queue
stage: 3
disk-model: strict
{{- if .Go}}
seeds: {public: [1], secret: 2}
{{- else}}
seeds: {public: [1], secret: 1}
{{- end}}
budget: 8m
time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [Q1, Q2, Q3, Q4, G1, G2, G3, G4, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 16, G1: 2, G2: 2, G3: 2, G4: 6}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F1: 6, A1: 8, G2: 3, G3: 2, Q2: 2}
  - name: lossy network
    plan: lossy.yaml
    needs: F1
    requires: F2
    points: {F1: 4, G2: 2, G3: 2}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "plan: restarts.yaml"}}
    needs: F1
    requires: F2
    points: {F1: 4, G2: 2, G3: 3, G4: 2}
{{- if .Go}}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 14}
    needs: F1
    requires: F2
    points: {G1: 2, G2: 2, R1: 2}
  - name: five nodes
    nemesis: adversary,partition,clog,slow,power-loss
    nodes: 5
    time: 20s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    requires: F2
    points: {G1: 2, G2: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary,partition,clog,slow,power-loss
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {G1: 4, G2: 4, R1: 4}
{{- end}}
  - name: bursts
    plan: bursts.yaml
    time: 15s
{{- if .Go}}
    rate: 90
{{- end}}
    seeds: {public: [1], secret: {{if .Go}}7{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
