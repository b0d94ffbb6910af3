format: 1
name: multi-master-2
title: "Multi-master store, stage 2: a replicated range"
lab: multi-master
stage: 2
budget: 8m
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [S1, S2, S3, S4, S5, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {F1: 14, R1: 6, S1: 2, S4: 2}
  - name: partitions
    plan: partitions.yaml
    needs: F1
    requires: F2
    points: {F1: 4, S1: 3, S4: 2}
  - name: slow links
    plan: slow.yaml
    time: 8s
    needs: F1
    requires: F2
    points: {S1: 2, S3: 3}
  - name: power loss
    plan: power-loss.yaml
{{- .Fallback "nemesis: restart-all"}}
    time: 8s
    needs: F1
    requires: F2
    points: {F1: 2, S2: 4}
  - name: one node down
    plan: one-node-down.yaml
    time: 22s
    needs: F1
    requires: F2
    points: {F2: 10, A1: 10}
{{- if .Go}}
  - name: contested elections
    plan: elections.yaml
    time: 26s
    rate: 20
    seeds: {public: [1, 2], secret: 10}
    needs: F1
    requires: F2
    points: {S1: 2, R1: 2}
  - name: conflicting logs
    plan: conflicts.yaml
    time: 24s
    rate: 24
    seeds: {public: [1, 2], secret: 8}
    needs: F1
    requires: F2
    points: {S1: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 25s
    rate: 20
    seeds: {public: [1, 2], secret: 18}
    needs: F1
    requires: F2
    points: {S1: 2, R1: 2}
  - name: five nodes
    nemesis: adversary,partition,clog,slow,power-loss
    nodes: 5
    time: 25s
    rate: 20
    seeds: {public: [1], secret: 9}
    needs: F1
    requires: F2
    points: {S1: 2, R1: 2}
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
    points: {S1: 8, R1: 8}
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
