# The leader keeps its quorum, but reaches only two workers. The other workers must be heard through its followers.
format: 1
lab: training
promise: G5 little-redone
run: {seed: 1, seeds: 3, actions: none, time: 20s, rate: 20, clients: 9, nodes: 18}
faults:
  - kind: partition
    form: link
    at: 4s
    for: 15s
    links: [x1>kx, kx>x1, x2>kx, kx>x2, x3>kx, kx>x3, x4>kx, kx>x4, y1>kx, kx>y1,
      y2>kx, kx>y2, y3>kx, kx>y3, y4>kx, kx>y4, z1>kx, kx>z1, z2>kx, kx>z2]
measured: {hits: 20, runs: 20, plan: d8de16ca}
