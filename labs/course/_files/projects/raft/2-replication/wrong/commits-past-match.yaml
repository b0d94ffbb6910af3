about: A follower limits its commit index by the end of its log, and not by the last matching entry.
kind: safety
edits:
  - file: consensus.go
    from: "min(number(b[\"commit\"]), index)"
    to: "min(number(b[\"commit\"]), n.last())"
loses: [S3]
