format: 1
name: unique-ids
title: 2. Unique ids
lab: unique-ids
disk-model: strict
seeds: {public: [1, 2, 3], secret: 3}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {U1: 30}
  - name: partitions
    nemesis: partition
    availability: 1
    points: {U1: 20, D1: 10}
  - name: kills
    nemesis: kill
    points: {U1: 40}
