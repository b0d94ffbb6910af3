about: A node never takes a snapshot.
kind: skips-topic
edits:
  - file: consensus.go
    from: "if n.c.Snapshots == nil ||"
    to: "if true ||"
loses: [F2]
