about: The node writes each record to its file, but never waits for the disk.
edits:
  - file: node.go
    from: "l.file.Sync()"
    to: "error(nil)"
loses: ["power loss: Q2", "power loss: Q3"]
