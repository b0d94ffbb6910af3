about: Only the node that began a transaction finishes it. If that node crashes, the transaction's locks stay forever.
kind: liveness
edits:
  - {file: commit.go, from: "\tgo s.sweep()\n", to: ""}
loses: [S3, S6]
