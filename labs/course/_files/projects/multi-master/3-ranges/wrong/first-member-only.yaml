about: A node forwards to the first member of the other group, and tries no other member if that one is down.
kind: liveness
edits:
  - file: main.go
    from: "// Ask may deliver the transaction to several members. The owner's sessions make that harmless.\n\t\t\treturn Ask[Answer](c, group, Body{\"type\": \"execute\", \"txn\": t}, wait)"
    to: "reply, err := c.Call(c.Groups[group][0], Body{\"type\": \"execute\", \"txn\": t}, wait)\n\t\t\treturn Decode[Answer](reply), err"
loses: [A1]
