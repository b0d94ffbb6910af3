format: 1
name: multi-master-3
title: "Multi-master store, stage 3: several ranges"
lab: multi-master
stage: 3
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
    time: 2s
    points: {F1: 14, R1: 6, S1: 4}
  - name: bad network
    plan: lossy.yaml
    time: 8s
    needs: F1
    requires: F2
    points: {S1: 3, S4: 3}
  - name: members down
    plan: members-down.yaml
    time: 13s
    needs: F1
    requires: F2
    points: {A1: 10}
  - name: cut
    plan: cut.yaml
    time: 9s
    needs: F1
    requires: F2
    points: {F2: 10, A1: 8}
  - name: group down
    plan: group-down.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {S2: 3, A1: 7}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    requires: F2
    points: {S1: 2, S4: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 12}
    needs: F1
    requires: F2
    points: {S1: 2, S4: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {S1: 4, S4: 4, R1: 4}
{{- end}}
  - name: lost majority
    plan: lost-majority.yaml
    time: 16s
    seeds: {public: [1], secret: {{if .Go}}1{{else}}0{{end}}}
    points: {R1: 0} # its runs count for clean
  - name: bursts
    plan: bursts.yaml
    time: 15s
    seeds: {public: [1], secret: {{if .Go}}3{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
