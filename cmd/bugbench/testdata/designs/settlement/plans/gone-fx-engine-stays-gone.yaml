# The FX engine is down until the failure detector reports it as gone.
format: 1
faults:
  - {kind: kill, at: 1s, for: 60s, nodes: [fx]}
