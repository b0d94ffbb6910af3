about: Holds are recorded, and stop no payment.
kind: skips-topic
edits:
  - file: machine.go
    from: "if m.held[leg.Account] {"
    to: "if false {"
loses: [F1]
