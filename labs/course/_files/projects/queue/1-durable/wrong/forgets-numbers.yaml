about: After a restart, the node restores its records but not the numbers that it has seen.
edits:
  - file: main.go
    from: "shards.Get(r.Shard).Send(r)"
    to: "s := shards.Get(r.Shard)\n\t\t\ts.records = append(s.records, Record{s.End() + 1, r.Producer, r.Number, r.Value})"
loses: ["kills: Q3", "power loss: Q3"]
