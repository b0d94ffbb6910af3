about: The promoted region still appends batches of epoch 1.
kind: safety
edits:
  - file: state.go
    from: "f.Promotions.epoch(homeOf(name)) != g.epoch(name)"
    to: "false"
loses: [P1]
