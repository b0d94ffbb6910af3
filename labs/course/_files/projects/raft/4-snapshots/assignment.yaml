format: 1
name: raft-4
title: "Raft, stage 4: snapshots"
lab: raft
stage: 4
budget: 8m
same-seeds: true
credit: pooled
disk-model: strict
seeds: {public: [1], secret: 1}
time: 20s
calm: 6s
clean: {points: 20, guarantees: [S1, S2, S3, S4, S5, S6, S7, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 15s
    rate: 20
    points: {F1: 10, B1: 15}
  - name: each node cut off
    plan: each-node.yaml
    time: 24s
    needs: F1
    requires: [F2]
    points: {F2: 10, S3: 5}
  - name: all nodes crash
    plan: power-loss.yaml
{{- .Fallback "plan: kills.yaml"}}
    time: 14s
    needs: F1
    requires: [F2]
    points: {S2: 4, S3: 4, S6: 4}
  - name: churn
    nemesis: adversary,power-loss,kill,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, kill, partition, clog, slow]"}}
{{- if .Go}}
    seeds: {public: [1, 2, 3, 4], secret: 20}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S2: 3, S3: 3, S4: 2, S6: 3, R1: 3}
  - name: churn on five nodes
    nemesis: adversary,power-loss,kill,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, kill, partition, clog, slow], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    seeds: {{if .Go}}{public: [1, 4], secret: 10}{{else}}{public: [4], secret: 10}{{end}}
    needs: F1
    requires: [F2]
    points: {S2: 3, S3: 3, S4: 2, S6: 3, R1: 3}
