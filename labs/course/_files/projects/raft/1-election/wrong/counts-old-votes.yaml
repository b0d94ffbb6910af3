about: A candidate counts a vote from an earlier term.
kind: safety
edits:
  - file: consensus.go
    from: "!current || n.votes == nil"
    to: "n.votes == nil"
loses: [S1]
