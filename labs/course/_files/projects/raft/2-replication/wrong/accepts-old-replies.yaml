about: A leader accepts a reply to an AppendEntries of its earlier term.
kind: safety
edits:
  - file: consensus.go
    from: "p == nil || !current"
    to: "p == nil"
loses: [S7]
