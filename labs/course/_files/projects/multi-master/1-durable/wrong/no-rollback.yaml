about: The node keeps the appends of a transaction whose expect step fails.
kind: safety
edits:
  - {file: store.go, from: "if answer.Committed() {\n\t\ts.Write(t.Ops)\n\t}", to: "s.Write(t.Ops)"}
loses: [S3]
