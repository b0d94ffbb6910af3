about: A follower does not check the term of the entry before the new entries.
kind: safety
edits:
  - file: consensus.go
    from: "case n.termAt(index) != number(b[\"prev_term\"]):"
    to: "case false:"
loses: [S3]
