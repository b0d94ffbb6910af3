format: 1
name: queue-mirrors
title: "Queue, stage 4: regions and mirrors"
lab: queue
stage: 4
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
clean: {points: 20, guarantees: [Q1, Q2, Q3, Q4, C1, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 12, C1: 4, L1: 8}
  - name: region cut
    plan: cut.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {F2: 10, A2: 8, Q2: 2, C1: 3}
  - name: one node down
    plan: one-node-down.yaml
    time: 15s
    needs: F1
    requires: F2
    points: {A1: 7}
  - name: lossy network
    plan: lossy.yaml
    needs: F1
    requires: F2
    points: {Q1: 3, Q3: 2, C1: 2}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "plan: restarts.yaml"}}
    needs: F1
    requires: F2
    points: {F1: 2, Q2: 3, C1: 2}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    requires: F2
    points: {Q1: 2, Q2: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 12}
    needs: F1
    requires: F2
    points: {Q1: 2, Q2: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {Q1: 4, Q2: 4, R1: 4}
{{- end}}
  - name: lost majority
    plan: lost-majority.yaml
    time: 16s
    seeds: {public: [1], secret: {{if .Go}}2{{else}}0{{end}}}
    points: {R1: 0} # its runs count for clean
  - name: bursts
    plan: bursts.yaml
    time: 15s
    clients: 24
    seeds: {public: [1], secret: {{if .Go}}4{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
