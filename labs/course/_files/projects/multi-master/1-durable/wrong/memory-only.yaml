about: The node writes nothing to its disk.
kind: skips-topic
edits:
  - file: main.go
    from: "if t.Appends() {"
    to: "if false {"
loses: [F2]
