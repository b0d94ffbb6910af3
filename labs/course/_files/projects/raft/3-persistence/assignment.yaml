format: 1
name: raft-3
title: "Raft, stage 3: persistence"
lab: raft
stage: 3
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
    points: {F1: 12, L1: 3}
  - name: all nodes crash
    plan: power-loss.yaml
{{- .Fallback "plan: kills.yaml"}}
    time: 14s
{{- if .Go}}
    seeds: {public: [1], secret: 4}
{{- end}}
    needs: F1
    requires: [F2]
    points: {F2: 15, R1: 4, S2: {{if .Go}}2{{else}}4{{end}}, S3: 4, S6: 4}
{{- if .Go}}
  - name: crash after a vote
    plan: votes.yaml
    time: 8s
    seeds: {public: [1, 2], secret: 4}
    needs: F1
    requires: [F2]
    points: {S2: 2}
{{- end}}
  - name: crash during an fsync
    plan: fsyncs.yaml
{{- .Fallback "nemesis: [duplicate, kill]"}}
    time: 7s
    calm: 2s
    clients: 12
    rate: {{if .Go}}40{{else}}25{{end}}
{{- if .Go}}
    seeds: {public: [1, 2], secret: 8}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S2: 3, S3: 2, S6: 3}
{{- if .Go}}
  - name: diverging logs
    plan: diverging.yaml
    time: 30s
    seeds: {public: [1], secret: 2}
    needs: F1
    requires: [F2]
    points: {S5: 1, S7: 1}
{{- end}}
  - name: duplicates on five nodes
    plan: minorities.yaml
{{- .Fallback "plan: minorities.yaml, seeds: {public: [1]}"}}
    nodes: 5
    time: 10s
{{- if .Go}}
    seeds: {public: [1], secret: 2}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S7: 1, R1: 1}
  - name: bursts under load
    plan: bursts.yaml
{{- .Fallback "plan: bursts.yaml, seeds: {public: [1]}"}}
    time: 7s
    calm: 2s
    clients: 12
    rate: {{if .Go}}50{{else}}25{{end}}
{{- if .Go}}
    seeds: {public: [1], secret: 8}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S3: {{if .Go}}1{{else}}3{{end}}, S4: 1}
  - name: churn
    nemesis: adversary,power-loss,kill,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, kill, partition, clog, slow]"}}
{{- if .Go}}
    seeds: {public: [1, 2], secret: 12}
{{- end}}
    needs: F1
    requires: [F2]
    points: {S1: 1, S2: 2, S3: 2, S4: 1, S6: 1, S7: 1, R1: 2}
  - name: churn on five nodes
    nemesis: adversary,power-loss,kill,partition,clog,slow
{{- .Fallback "nemesis: [scenarios, kill, partition, clog, slow], seeds: {public: [1], secret: 1}"}}
    nodes: 5
    seeds: {{if .Go}}{public: [1, 4], secret: 14}{{else}}{public: [4], secret: 10}{{end}}
    needs: F1
    requires: [F2]
    points: {S1: 1, S2: 2, S3: 2, S4: 1, S6: 1, S7: 1, R1: 2}
