format: 1
name: broadcast
title: 3. Broadcast
lab: broadcast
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
    points: {F1: 40}
  - name: partition
    plan: partition.yaml
    points: {F2: 20}
search:
  points: 40
  guarantees: [B1, B2, M1, R1, R2]
  requires: F1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 40s}
  variants:
    - {rate: 25, share: 4}
    - {preset: noise, share: 3}
    - {preset: outages, faults: [partition, kill], rate: 20, share: 3}
    - {preset: sweep, faults: [kill, power-loss, stall], time: 5s, rate: 25, share: 2}
    # It has no delays, because those would hit the services too.
    - {preset: message-types, faults: [loss], time: 6s, rate: 25}
    - {preset: conflicts, time: 5s}
