format: 1
name: replicated-store
title: 7. A replicated store
lab: lin-kv
services: none
disk-model: strict
seeds: {public: [1, 2]}
same-seeds: true
budget: 8m
nodes: 3
rate: 50
time: 10s
tasks:
  - name: no faults
    nemesis: none
    points: {L1: 40}
  - name: one node down
    plan: one-node-down.yaml
    availability: 0.78
    rate: 20
    time: 27s
    needs: L1
    points: {D1: 20}
search:
  points: 40
  guarantees: [L1, M1, R1]
  requires: L1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 100s}
  variants:
    - {time: 15s, rate: 25, share: 4}
    - {preset: noise, share: 2}
    - {preset: outages, faults: [partition, kill], rate: 20}
