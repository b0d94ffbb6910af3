about: The text of a leaf has the wrong separator, so no proof verifies.
kind: safety
edits:
  - file: proofs.go
    from: "\" %s:%d\""
    to: "\" %s=%d\""
loses: [L4, L5]
