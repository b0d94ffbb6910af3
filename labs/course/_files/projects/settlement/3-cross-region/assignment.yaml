format: 1
name: settlement-3
title: "Settlement, stage 3: payments between regions"
lab: settlement
stage: 3
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [L1, L2, L3, L7, L8, L9, L13, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 5s
    points: {F1: 16, L1: 2, L2: 2, L3: 2, L8: 2, L17: 4}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: F1
    requires: F2
    points: {F1: 8, A1: 10, L8: 2}
  - name: crashes
    plan: crashes.yaml
    needs: F1
    requires: F2
    points: {F1: 4, L2: 3, L13: 3}
  - name: unreliable links
    plan: unreliable.yaml
    needs: F1
    requires: F2
    points: {F1: 4, L2: 3, L13: 3}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    requires: F2
    points: {L2: 2, L13: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 12}
    needs: F1
    requires: F2
    points: {L2: 2, L13: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    requires: F2
    points: {L2: 4, L13: 4, R1: 4}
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
    seeds: {public: [1], secret: {{if .Go}}3{{else}}1{{end}}}
    points: {R1: 0} # its runs count for clean
