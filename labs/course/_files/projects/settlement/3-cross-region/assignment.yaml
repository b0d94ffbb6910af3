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
    points: {L1: 3, L2: 5, L3: 3, L8: 5, L9: 2, L17: 2}
  - name: cut
    plan: cut.yaml
    time: 11s
    needs: L2
    points: {A1: 35, L2: 2, L8: 3}
  - name: crashes
    plan: crashes.yaml
    needs: L2
    points: {L2: 10, L13: 10, R1: 2}
  - name: unreliable links
    plan: unreliable.yaml
    needs: L2
    points: {L2: 8, L3: 3, L13: 7}
