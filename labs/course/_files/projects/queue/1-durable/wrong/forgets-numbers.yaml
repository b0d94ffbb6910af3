about: After a restart, the node restores its records but not the numbers that it has seen.
kind: safety
edits:
  - file: main.go
    from: "shards.Get(r.Shard).Send(r)"
    to: "s := shards.Get(r.Shard)\n\t\t\ts.records = append(s.records, Record{s.End() + 1, r.Producer, r.Number, r.Value})"
loses: [Q3]
