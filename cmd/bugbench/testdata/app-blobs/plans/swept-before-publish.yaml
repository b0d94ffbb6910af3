# The API servers stop during a scan, and publish their files after the sweeper has deleted the blobs.
format: 1
faults:
  - {kind: pause, nodes: [api1, api2], at: 1s, for: 15s}
