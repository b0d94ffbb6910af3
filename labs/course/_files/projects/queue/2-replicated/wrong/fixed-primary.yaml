about: Every send is forwarded to n1, so no send succeeds without that node.
kind: skips-topic
edits:
  - file: main.go
    from: "return replica.Submit(Command{Send: &r}, wait)"
    to: "if c.ID != \"n1\" {\n\t\t\t\trequest := Decode[Body](r)\n\t\t\t\trequest[\"type\"] = \"send\"\n\t\t\t\treturn c.Call(\"n1\", request, wait)\n\t\t\t}\n\t\t\treturn replica.Submit(Command{Send: &r}, wait)"
loses: [A1]
