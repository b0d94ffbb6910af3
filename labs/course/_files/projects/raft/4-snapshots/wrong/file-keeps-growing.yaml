about: A node appends each snapshot to its file, and never removes the old lines.
kind: liveness
edits:
  - file: consensus.go
    from: "n.file = ReplaceLog(n.file, lines...)"
    to: "n.file.Append(lines...)"
loses: [B1]
