about: A follower releases its lock during the fsync, so it acknowledges a duplicate before the entries are durable.
kind: safety
edits:
  - file: consensus.go
    from: "\t\tn.commitTo(min(number(b[\"commit\"]), index))\n"
    to: "\t\tif lines, term := n.unsaved, n.term; len(lines) > 0 {\n\t\t\tn.unsaved = nil\n\t\t\tn.mu.Unlock()\n\t\t\tn.file.Append(lines...)\n\t\t\tn.mu.Lock()\n\t\t\tif n.term != term {\n\t\t\t\treturn\n\t\t\t}\n\t\t}\n\t\tn.commitTo(min(number(b[\"commit\"]), index))\n"
loses: [S6]
