format: 1
name: raft-1
title: "Raft, stage 1: leader election"
lab: raft
stage: 1
budget: 8m
same-seeds: true
credit: pooled
disk-model: strict
seeds: {public: [1], secret: 1}
time: 20s
calm: 6s
clean: {points: 20, guarantees: [S1, S2, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    needs: F1
    points: {F1: 7, L1: 3, E1: 5}
  - name: each node cut off
    plan: each-node.yaml
    time: 24s
    needs: F1
    requires: [F2]
    points: {F2: 13, A1: 12}
  - name: late votes
    plan: late-votes.yaml
    time: 30s
{{- if .Go}}
    seeds: {public: [1], secret: 4}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 4, S2: 4}
  - name: duplicates on five nodes
    plan: minorities.yaml
{{- .Fallback "plan: minorities.yaml, seeds: {public: [1]}"}}
    nodes: 5
    time: 10s
{{- if .Go}}
    seeds: {public: [1], secret: 3}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 4, R1: 2}
  - name: starved nodes
    plan: starved.yaml
{{- .Fallback "plan: starved.yaml, seeds: {public: [1]}"}}
    time: 24s
    clients: 3
{{- if .Go}}
    seeds: {public: [1, 2, 3, 4], secret: 32}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 3, S2: 3}
  - name: churn
    nemesis: adversary,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, partition, clog, slow]"}}
{{- if .Go}}
    seeds: {public: [1, 2, 3, 4], secret: 14}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 4, S2: 4, R1: 2}
  - name: churn on five nodes
    nemesis: adversary,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, partition, clog, slow], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    seeds: {{if .Go}}{public: [1, 2, 3, 4], secret: 12}{{else}}{public: [4], secret: 10}{{end}}
    needs: F1
    requires: [F2]
    points: {S1: 4, S2: 4, R1: 2}
