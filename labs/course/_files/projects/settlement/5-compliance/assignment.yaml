format: 1
name: settlement-5
title: "Settlement, stage 5: compliance"
lab: settlement
stage: 5
disk-model: strict
{{if .Go}}seeds: {public: [1], secret: 2}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
same-seeds: true
credit: pooled
clean: {points: 20, guarantees: [L1, L2, L3, L4, L5, L7, L8, L9, L12, L13, M1, R1]}
tasks:
  - name: no faults
    nemesis: none
    time: 8s
    points: {F1: 18, L2: 2, L3: 2, L4: 2, L5: 2, L12: 4}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: F1
    points: {F1: 4, A1: 10, L12: 2}
  - name: crashes
    plan: crashes.yaml
    needs: F1
    points: {F1: 4, L2: 2, L12: 3, L13: 2}
  - name: unreliable links
    plan: unreliable.yaml
    needs: F1
    points: {F1: 4, L2: 2, L12: 3, L13: 2}
{{- if .Go}}
  - name: jitter
    plan: jitter.yaml
    time: 15s
    seeds: {public: [1, 2], secret: 6}
    needs: F1
    points: {L2: 2, L12: 2, R1: 2}
  - name: adversary
    nemesis: adversary
    time: 20s
    seeds: {public: [1, 2], secret: 12}
    needs: F1
    points: {L2: 2, L12: 2, R1: 2}
{{- else}}
  - name: adversary
    nemesis: adversary
{{- .Fallback "nemesis: [scenarios, partition, kill, pause], seeds: {public: [1], secret: 1}"}}
    time: 20s
    seeds: {public: [1], secret: 5}
    needs: F1
    points: {L2: 4, L12: 4, R1: 4}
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
