about: A prepared range aborts by itself after 2 s, although the coordinator may have committed.
kind: safety
edits:
  - file: commit.go
    from: "s.submitWhenUnlocked(c)\n"
    to: "s.submitWhenUnlocked(c)\n\tif c.Kind == \"prepare\" {\n\t\ttime.AfterFunc(2*time.Second, func() { s.run(Command{Kind: \"resolve\", Txn: c.Txn, Answer: gaveUp}) })\n\t}\n"
loses: [S1, S2, S3]
