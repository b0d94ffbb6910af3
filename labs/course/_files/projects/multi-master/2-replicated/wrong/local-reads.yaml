about: A node answers a read-only transaction from its own state. A node that is cut off or lags returns stale lists.
kind: safety
edits:
  - file: main.go
    from: "// Reads go through the log too, because this member's own state may be stale."
    to: "if !t.Appends() {\n\t\t\t\tvar answer Answer\n\t\t\t\treplica.View(func() { answer = store.Try(t.Ops) })\n\t\t\t\treturn answer.Reply()\n\t\t\t}"
loses: [S1, S3]
