format: 1
name: multi-master-4
title: "Multi-master store, stage 4: transactions across ranges"
lab: multi-master
stage: 4
budget: 8m
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [S1, S2, S3, S4, S5, S6, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 2s
    points: {F1: 16, R1: 4, S4: 2, S5: 2}
  - name: contention
    plan: contention.yaml
    time: 7s
    needs: F1
    requires: F2
    points: {F1: 6, S1: 4, S3: 2}
  - name: crashes
    plan: crashes.yaml
    needs: F1
    requires: F2
    points: {F1: 4, S3: 2, S4: 2, S6: 3}
  - name: coordinator down
    plan: coordinator-down.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {A1: 4, S6: 3}
  - name: cut
    plan: cut.yaml
{{- if .Go}}
    seeds: {public: [1], secret: 4}
{{- end}}
    needs: F1
    requires: F2
    points: {F2: 6, A1: 8}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    rate: 24
    seeds: {public: [1], secret: 4}
    needs: F1
    requires: F2
    points: {S1: 2, S3: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    rate: 24
    seeds: {public: [1], secret: 7}
    needs: F1
    requires: F2
    points: {S1: 2, S3: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    rate: 24
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {S1: 4, S3: 4, R1: 4}
{{- end}}
  - name: lost majority
    plan: lost-majority.yaml
    time: 16s
    seeds: {public: [1], secret: {{if .Go}}1{{else}}0{{end}}}
    points: {R1: 0} # its runs count for clean
  - name: bursts
    plan: bursts.yaml
    time: 15s
    seeds: {public: [1], secret: {{if .Go}}2{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
