# Region B freezes keyspace A, but its takeover never reaches the directory.
format: 1
faults:
  - {kind: loss, types: [relay.takeover], quality: {loss_per_mille: 1000}, at: 1s, for: 15s}
  - {kind: ops, form: promote, group: A, nodes: [b1], at: 3s, for: 3s}
