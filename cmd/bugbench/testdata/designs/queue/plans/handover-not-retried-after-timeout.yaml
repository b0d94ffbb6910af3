# The handover of a split is lost, and both leaders stay in office.
format: 1
actions: none
faults:
  - {kind: partition, form: link, links: [a1>a2], at: 1900ms, for: 3s}
  - {kind: ops, form: split, group: A/0000-3fff, at: 2s, for: 15s}
