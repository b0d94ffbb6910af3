about: A node accepts an append from the leader of an earlier term.
kind: safety
edits:
  - file: consensus.go
    from: "if !current {"
    to: "if false {"
loses: [S1]
