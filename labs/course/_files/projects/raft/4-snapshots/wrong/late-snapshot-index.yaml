about: A node takes the index of a snapshot when the state arrives, and not when it requests the state.
kind: safety
edits:
  - file: consensus.go
    from: "if index > n.base { //"
    to: "if index = n.commit; index > n.base { //"
loses: [S3]
