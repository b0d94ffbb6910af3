about: A node executes each transaction by itself, and sends the others a copy once.
kind: skips-topic
edits:
  - file: main.go
    from: "store := NewStore()"
    to: "store := NewStore()\n\t\tc.Groups[c.Group] = []string{c.ID}"
  - file: main.go
    from: "func(_ string, t Txn) (Body, error) {"
    to: "func(from string, t Txn) (Body, error) {\n\t\t\tfor _, peer := range c.Peers {\n\t\t\t\tif from[0] != 'n' {\n\t\t\t\t\tc.Send(peer, with(Decode[Body](t), \"type\", \"txn\"))\n\t\t\t\t}\n\t\t\t}"
loses: [F2]
