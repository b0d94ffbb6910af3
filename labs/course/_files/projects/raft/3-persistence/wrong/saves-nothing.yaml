about: A node keeps all of its state only in memory.
kind: skips-topic
edits:
  - file: consensus.go
    from: "\t\tn.file.Append(n.unsaved...)\n"
    to: ""
loses: [F2]
