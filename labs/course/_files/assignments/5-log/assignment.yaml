format: 1
name: log
title: 5. A log
lab: kafka
disk-model: strict
seeds: {public: [1, 2, 3], secret: 3}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {K1: 30, K2: 5}
  - name: partitions
    nemesis: partition
    points: {K1: 25}
  - name: kills
    nemesis: kill
    points: {K1: 35, K2: 5}
