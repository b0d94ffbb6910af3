format: 1
name: multi-master-5
title: "Multi-master store, stage 5: regions and cuts"
lab: multi-master
stage: 5
budget: 8m
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}time: 10s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [S1, S2, S3, S4, S5, S6, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 4s
    points: {F1: 8, R1: 4, S1: 2, S4: 2, {{if .Go}}S7{{else}}S3{{end}}: 10}
  - name: cut
    plan: cut.yaml
    time: 12s
    needs: F1
    requires: F2
    points: {F2: 12, A1: 12}
  - name: broken move
    plan: broken-move.yaml
    time: 5s
    needs: F1
    requires: F2
    points: {S2: 4, S6: 3, R1: 4}
  - name: late copies
    plan: late-copies.yaml
    needs: F1
    requires: F2
    points: {F1: 3, S1: 4}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    rate: 24
    seeds: {public: [1], secret: 4}
    needs: F1
    requires: F2
    points: {S1: 2, S4: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    rate: 24
    seeds: {public: [1], secret: 7}
    needs: F1
    requires: F2
    points: {S1: 2, S4: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    rate: 24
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
    seeds: {public: [1], secret: {{if .Go}}2{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
