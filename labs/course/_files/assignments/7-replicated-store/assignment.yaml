format: 1
name: replicated-store
title: 7. A replicated store
lab: lin-kv
services: none
disk-model: strict
seeds: {public: [1, 2], secret: 2}
same-seeds: true
budget: 8m
nodes: 3
rate: 50
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {L1: 15}
  - name: partitions
    nemesis: partition
    points: {L1: 20}
  - name: kills
    nemesis: [kill, "kill:all"]
    points: {L1: 20}
  - name: power loss
    nemesis: power-loss:all
    points: {L1: 20}
  - name: one node down
    plan: one-node-down.yaml
    availability: 0.78
    rate: 20
    time: 27s
    needs: L1
    points: {D1: 25}
