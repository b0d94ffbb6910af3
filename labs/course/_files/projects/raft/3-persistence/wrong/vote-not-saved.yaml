about: A node saves its term, but not its vote.
kind: safety
edits:
  - file: consensus.go
    from: "\"vote\": vote}"
    to: "\"vote\": \"\"}"
loses: [S2]
