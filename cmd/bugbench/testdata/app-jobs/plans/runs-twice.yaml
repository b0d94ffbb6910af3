# A worker is paused with a job for longer than the visibility timeout, so the other worker executes that job too.
format: 1
faults:
  - {kind: pause, nodes: [worker1], at: 1s, for: 13s}
