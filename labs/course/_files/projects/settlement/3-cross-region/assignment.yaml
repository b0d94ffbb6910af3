format: 1
name: settlement-3
title: "Settlement, stage 3: payments between regions"
lab: settlement
stage: 3
{{if .Go}}disk-model: strict
seeds: {public: [1, 2], secret: 1}
{{else}}seeds: {public: [1], secret: 1}
{{end}}budget: 8m
time: 10s
calm: 6s
tasks:
  - name: no faults
    nemesis: none
    time: 5s
    needs: L2
    points: {L1: 5, L2: 5, L3: 5, L8: 5, L9: 5, L17: 5}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: L2
    points: {A1: 15, L2: 5, L8: 5}
  - name: crashes
    plan: crashes.yaml
    needs: L2
    points: {L2: 10, L13: 10, R1: 5}
  - name: unreliable links
    plan: unreliable.yaml
    needs: L2
    points: {L2: 10, L3: 5, L13: 5}
