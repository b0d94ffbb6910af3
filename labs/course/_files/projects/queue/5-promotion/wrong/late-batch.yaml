about: The promoted region still appends batches of epoch 1.
edits:
  - file: state.go
    from: "f.Promotions.epoch(homeOf(name)) != g.epoch(name)"
    to: "false"
loses: ["no faults: P1", "lossy network: P1", "power loss: P1"]
