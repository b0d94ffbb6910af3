about: A node applies its own commands at once, and does not replicate them.
kind: skips-topic
edits:
  - file: consensus.go
    from: "wait, r.raft.propose)"
    to: "wait, r.applier.committed)"
loses: [F1]
