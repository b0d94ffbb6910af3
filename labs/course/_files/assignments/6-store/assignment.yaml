format: 1
name: store
title: 6. A store that loses power
lab: lin-kv
services: none
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 1
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {F1: 40}
  - name: restart
    plan: restart.yaml
    points: {F2: 20}
search:
  points: 40
  guarantees: [L1, M1, R1, R2]
  requires: F1
  faults: [kill, power-loss, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 40s}
  variants:
    - {share: 4}
    - {preset: noise, time: 5s, share: 2}
    - {preset: sweep, faults: [kill, power-loss, stall], time: 5s, share: 2}
    - {preset: conflicts, time: 5s}
