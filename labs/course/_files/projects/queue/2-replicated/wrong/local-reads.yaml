about: A node answers reads from its own state, which may be stale.
kind: safety
edits:
  - file: main.go
    from: "return replica.Submit(Command{Read: &r}, wait)"
    to: "var reply Body\n\t\t\treplica.View(func() { reply = shards.Get(r.Shard).Read(r) })\n\t\t\treturn reply, nil"
loses: [Q2]
