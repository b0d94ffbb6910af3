# A compliance service is down for over a minute.
format: 1
faults:
  - {kind: kill, at: 1s, for: 73s, nodes: [compliance-eu]}
