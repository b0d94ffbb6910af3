format: 1
name: raft-2
title: "Raft, stage 2: log replication"
lab: raft
stage: 2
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
    time: 4s
    needs: F1
    points: {F1: 9, L1: 2, E1: 2, E2: 5}
  - name: each node cut off
    plan: each-node.yaml
    time: 24s
    needs: F1
    requires: [F2]
    points: {F2: 8, A1: 8, S4: 4}
  - name: unreliable network
    plan: unreliable.yaml
    time: 12s
{{- if .Go}}
    seeds: {public: [1], secret: 2}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S3: 3, S6: 4}
  - name: diverging logs
    plan: diverging.yaml
    time: 30s
{{- if .Go}}
    seeds: {public: [1], secret: 5}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S3: 3, S5: 3, S7: 3}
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
    points: {S7: 2, R1: 2}
  - name: bursts under load
    plan: bursts.yaml
{{- .Fallback "plan: bursts.yaml, seeds: {public: [1]}"}}
    time: 7s
    calm: 2s
    clients: 12
    rate: {{if .Go}}50{{else}}25{{end}}
{{- if .Go}}
    seeds: {public: [1, 2, 3], secret: 12}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S3: 2, S4: 2, S6: 2}
  - name: churn
    nemesis: adversary,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, partition, clog, slow]"}}
{{- if .Go}}
    seeds: {public: [1, 2, 3], secret: 13}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 1, S3: 1, S4: 1, S5: 1, S7: 2, R1: 2}
  - name: churn on five nodes
    nemesis: adversary,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, partition, clog, slow], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    seeds: {{if .Go}}{public: [1, 4], secret: 20}{{else}}{public: [4], secret: 10}{{end}}
    needs: F1
    requires: [F2]
    points: {S1: 1, S3: 1, S4: 1, S5: 1, S7: 2, R1: 2}
