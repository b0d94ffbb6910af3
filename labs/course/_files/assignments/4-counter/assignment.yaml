format: 1
name: counter
title: 4. A counter
lab: pn-counter
disk-model: strict
seeds: {public: [1, 2, 3], secret: 3}
same-seeds: true
budget: 8m
nodes: 5
rate: 50
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {P1: 30}
  - name: partitions
    nemesis: [partition, slow]
    points: {P1: 35}
  - name: kills
    nemesis: kill
    points: {P1: 35}
