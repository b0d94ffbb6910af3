about: The old home ignores the promotion and keeps serving epoch 1.
edits:
  - file: state.go
    from: "return f.Promotions.epoch(g.name) > g.promotions.epoch(g.name)"
    to: "return false"
loses: ["no faults: P2", "no faults: P3", "region cut: P2", "region cut: P3", "power loss: P2", "power loss: P3"]
