about: The node writes each record to its file, but never waits for the disk.
kind: safety
edits:
  - file: node.go
    from: "l.file.Sync()"
    to: "error(nil)"
loses: [Q2]
