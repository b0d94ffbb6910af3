about: The node reads the size and the root of a head in separate views, between which the journal can grow.
kind: safety
edits:
  - file: main.go
    from: "\thandleRead(c, replica, \"get_head\", prover.head)"
    to: "\tHandle(c, \"get_head\", func(string, struct{}) (Body, error) {\n\t\tif _, err := replica.Submit(Command{}, wait); err != nil {\n\t\t\treturn nil, err\n\t\t}\n\t\treply := Body{\"type\": \"head\"}\n\t\treplica.View(func() { reply[\"size\"] = len(machine.entries) })\n\t\treplica.View(func() { reply[\"root\"] = prover.tree.hash(0, prover.catchUp()) })\n\t\treturn reply, nil\n\t})"
loses: [L4]
