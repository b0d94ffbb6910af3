format: 1
name: unique-ids
title: 2. Unique ids
lab: unique-ids
services: none
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 45}
  - name: partitions
    nemesis: partition
    availability: 1
    requires: F1
    points: {D1: 15}
search:
  points: 40
  guarantees: [U1, M1, R1]
  requires: F1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 4s, secret: 16s}
  variants:
    - {time: 5s, share: 3}
    - {preset: noise, time: 5s, share: 2}
    - {preset: sweep, faults: [kill, power-loss, stall], time: 5s, rate: 50, share: 2}
    - {preset: conflicts, time: 3s}
