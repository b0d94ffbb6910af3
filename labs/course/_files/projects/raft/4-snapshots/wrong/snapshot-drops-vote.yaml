about: A node leaves its vote out of the file that it writes after a snapshot.
kind: safety
edits:
  - file: consensus.go
    from: "\"vote\": n.vote}"
    to: "\"vote\": \"\"}"
loses: [S2]
