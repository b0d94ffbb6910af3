format: 1
name: settlement-5
title: "Settlement, stage 5: compliance"
lab: settlement
stage: 5
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    time: 8s
    needs: L12
    points: {L2: 5, L3: 3, L4: 3, L5: 3, L12: 6}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: L12
    points: {A1: 35, L12: 5}
  - name: crashes
    plan: crashes.yaml
    needs: L2
    points: {L2: 5, L12: 10, L13: 5}
  - name: unreliable links
    plan: unreliable.yaml
    needs: L2
    points: {L2: 5, L12: 10, L13: 5}
