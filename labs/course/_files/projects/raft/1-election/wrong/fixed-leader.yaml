about: Only n1 starts elections, so no other node can replace it.
kind: skips-topic
edits:
  - file: consensus.go
    from: "n.timer <= 0 {"
    to: "n.timer <= 0 && n.c.ID == \"n1\" {"
loses: [F2]
