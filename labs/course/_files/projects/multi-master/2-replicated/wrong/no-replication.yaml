about: n1 keeps all data by itself, and the other nodes forward their requests to it.
kind: skips-topic
edits:
  - file: main.go
    from: "store := NewStore()"
    to: "store := NewStore()\n\t\tc.Groups[c.Group] = []string{c.ID}"
  - file: main.go
    from: "// Reads go"
    to: "if c.ID != \"n1\" {\n\t\t\t\treturn c.Call(\"n1\", with(Decode[Body](t), \"type\", \"txn\"), wait)\n\t\t\t}\n\t\t\t// Reads go"
loses: [F2]
