about: A leader forgets the id of a committed command, so a late duplicate is appended again.
kind: safety
edits:
  - file: consensus.go
    from: "\t\t\tn.applier.committed(e.kitCommand)\n"
    to: "\t\t\tn.applier.committed(e.kitCommand)\n\t\t\tdelete(n.accepted, e.ID)\n"
loses: [S3]
