format: 1
name: queue-replicated
title: "Queue, stage 2: replication"
lab: queue
stage: 2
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
clean: {points: 20, guarantees: [Q1, Q2, Q3, Q4, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 14, R1: 4, Q1: 2, Q3: 2, Q4: 2}
  - name: one node down
    plan: one-node-down.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F2: 5, A1: 7}
  - name: partitions
    plan: partitions.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F2: 5, A1: 5, Q2: 4}
  - name: lossy network
    plan: lossy.yaml
    needs: F1
    requires: F2
    points: {F1: 2, Q3: 3, Q4: 2}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "plan: restarts.yaml"}}
    needs: F1
    requires: F2
    points: {F1: 2, Q2: 3, Q3: 2}
{{- if .Go}}
  - name: contested elections
    plan: elections.yaml
    time: 26s
    rate: 20
    seeds: {public: [1, 2], secret: 10}
    needs: F1
    requires: F2
    points: {Q1: 2, R1: 2}
  - name: conflicting logs
    plan: conflicts.yaml
    time: 24s
    rate: 24
    seeds: {public: [1, 2], secret: 8}
    needs: F1
    requires: F2
    points: {Q1: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 25s
    rate: 20
    seeds: {public: [1, 2], secret: 18}
    needs: F1
    requires: F2
    points: {Q1: 2, R1: 2}
  - name: five nodes
    nemesis: adversary,partition,clog,slow,power-loss
    nodes: 5
    time: 25s
    rate: 20
    seeds: {public: [1], secret: 9}
    needs: F1
    requires: F2
    points: {Q1: 2, R1: 2}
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
    points: {Q1: 8, R1: 8}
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
