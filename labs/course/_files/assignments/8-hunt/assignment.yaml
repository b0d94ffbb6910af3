format: 1
name: hunt
title: 8. A hunt for bugs
lab: queue
seeds: {public: [1, 2], secret: 1}
same-seeds: true
budget: 8m
time: 20s
calm: 5s
hunt:
  longest: 4
  bugs:
    ack-before-sync: 20
    retry-unknown-as-new: 15
    refuse-unknown: 15
    mirror-skips: 25
    mirror-uncommitted: 25
