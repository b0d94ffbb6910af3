about: A follower truncates its log at every append, even at a late one without a conflict.
kind: safety
edits:
  - file: consensus.go
    from: "for _, v := range entries {"
    to: "n.log = n.log[:index+1-n.base]\n\t\tfor _, v := range entries {"
loses: [S6]
