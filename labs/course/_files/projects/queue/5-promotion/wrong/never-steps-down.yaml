about: The old home ignores the promotion and keeps serving epoch 1.
kind: safety
edits:
  - file: state.go
    from: "return f.Promotions.epoch(g.name) > g.promotions.epoch(g.name)"
    to: "return false"
loses: [P2, P3]
