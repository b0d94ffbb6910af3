about: A node votes without comparing the candidate's log with its own.
kind: safety
edits:
  - file: consensus.go
    from: "current && upToDate"
    to: "current && (upToDate || true)"
loses: [S5]
