about: A node votes for several candidates in one term.
kind: safety
edits:
  - file: consensus.go
    from: " && (n.vote == \"\" || n.vote == from)"
    to: ""
loses: [S2]
