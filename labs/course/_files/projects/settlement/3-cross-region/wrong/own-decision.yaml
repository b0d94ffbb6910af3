about: A node sends the other group its own proposal, although another node may have logged a different decision.
kind: safety
edits:
  - file: commit.go
    from: "e = decided.Entry // another node may have decided first"
    to: "e = decided.Entry\n\t\te.State = state"
loses: [L2]
