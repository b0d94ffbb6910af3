format: 1
name: store
title: 6. A store that loses power
lab: lin-kv
services: none
disk-model: strict
seeds: {public: [1, 2, 3], secret: 3}
same-seeds: true
budget: 8m
nodes: 1
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {L1: 20}
  - name: kills
    nemesis: kill
    points: {L1: 30}
  - name: power loss
    nemesis: power-loss
    points: {L1: 50}
