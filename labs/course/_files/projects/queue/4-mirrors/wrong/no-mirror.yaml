about: A region keeps no copy, and forwards reads of the other keyspace to its home.
kind: skips-topic
edits:
  - file: main.go
    from: "\t\tgo pull(c, replica, g)\n"
    to: ""
  - file: main.go
    from: "return replica.Submit(Command{Read: &r}, wait)"
    to: "if !g.serves(r.Shard) {\n\t\t\t\trequest := Decode[Body](r)\n\t\t\t\trequest[\"type\"] = \"read\"\n\t\t\t\treturn Ask[Body](c, g.other(), request, wait)\n\t\t\t}\n\t\t\treturn replica.Submit(Command{Read: &r}, wait)"
loses: [L1, A2]
