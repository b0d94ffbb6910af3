about: After a restart, a node applies the entries that follow its snapshot to an empty state machine.
kind: safety
edits:
  - file: consensus.go
    from: "\tn.applier.restore(n.state)"
    to: "\tif b[\"type\"] == \"raft_install\" {\n\t\tn.applier.restore(n.state)\n\t}"
loses: [S3]
