format: 1
name: echo
title: 1. Echo
lab: echo
disk-model: strict
seeds: {public: [1, 2], secret: 2}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {E1: 60}
  - name: kills
    nemesis: kill
    points: {E1: 40}
