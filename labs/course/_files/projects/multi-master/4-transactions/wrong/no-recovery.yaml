about: Only the node that began a transaction finishes it. If that node crashes, the transaction's locks stay forever.
edits:
  - {file: commit.go, from: "\tgo s.sweep()\n", to: ""}
loses: ["crashes: S3", "crashes: S6", "coordinator down: S6"]
