format: 1
name: counter
title: 4. A counter
lab: pn-counter
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 5
rate: 50
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {P1: 40}
  - name: partitions
    nemesis: partition
    points: {P1: 20}
search:
  points: 40
  guarantees: [P1, P2, M1, R1]
  requires: P1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 40s}
  variants:
    - {rate: 25, share: 3}
    - {preset: noise, share: 2}
    - {preset: outages, faults: [partition, kill], rate: 20, share: 2}
