format: 1
name: echo
title: 1. Echo
lab: echo
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 60}
search:
  points: 40
  guarantees: [E1, M1, R1]
  requires: F1
  faults: [kill, pause, stall, starve:kill=false]
  work: {public: 1s, secret: 2s}
