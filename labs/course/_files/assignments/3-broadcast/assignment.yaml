format: 1
name: broadcast
title: 3. Broadcast
lab: broadcast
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
    points: {B1: 10, B2: 20}
  - name: partitions
    nemesis: partition
    points: {B1: 10, B2: 25}
  - name: kills
    nemesis: kill
    points: {B1: 15, B2: 20}
