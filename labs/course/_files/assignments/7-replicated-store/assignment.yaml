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
    points: {F1: 40}
  - name: one node down
    plan: one-node-down.yaml
    availability: 0.78
    rate: 20
    time: 27s
    requires: F1
    points: {D1: 20}
  # These tasks test your consensus where the search seldom gets. A violation in them costs the points of the search.
  - name: split votes
    plan: split-votes.yaml
    time: 12s
    seeds: {public: [1, 2], secret: 2}
    points: {L1: 0}
  - name: diverging logs
    plan: diverging-logs.yaml
    time: 22s
    rate: 30
    seeds: {public: [1, 2], secret: 3}
    points: {L1: 0}
search:
  points: 40
  guarantees: [L1, M1, R1, R2]
  requires: F1
  faults: [kill, power-loss, partition, slow, clog, pause, stall, starve:kill=false]
  work: {public: 8s, secret: 75s}
  variants:
    - {time: 15s, rate: 25, share: 7}
    - {preset: noise, share: 3}
    - {preset: outages, faults: [partition, kill], rate: 20, share: 2}
    - {preset: sweep, faults: [kill, power-loss, stall], time: 5s, rate: 25}
    - {preset: message-types, faults: [loss, slow], time: 6s, rate: 25}
    - {preset: conflicts, time: 4s}
