about: Receipts and consistency proofs have no hashes.
kind: skips-topic
edits:
  - file: proofs.go
    from: "p.tree.path(e.Index, 0, size)"
    to: "[]string{}"
  - file: proofs.go
    from: "p.tree.consistency(r.Old, 0, r.New)"
    to: "[]string{}"
loses: [F1]
