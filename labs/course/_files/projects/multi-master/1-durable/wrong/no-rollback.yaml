about: The node keeps the appends of a transaction whose expect step fails.
edits:
  - {file: store.go, from: "if answer.Committed() {\n\t\ts.Write(t.Ops)\n\t}", to: "s.Write(t.Ops)"}
loses: ["no faults: S1", "no faults: S3", "no faults: S5", "lost replies: S4", "power loss: S1"]
