format: 1
name: log
title: 5. A log
lab: kafka
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 3
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {K1: 50, K2: 10}
search:
  points: 40
  guarantees: [K1, K2, M1, R1]
  requires: K1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 40s}
  variants:
    - {rate: 25, share: 3}
    - {preset: noise, share: 2}
    - {preset: outages, faults: [partition, kill], rate: 20, share: 2}
