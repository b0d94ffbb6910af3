about: The old home truncates its shards and discards the records that epoch 2 did not inherit.
kind: safety
edits:
  - file: state.go
    from: "\t\tg.tail = append(g.tail, Tail{name, old.After(ends[name], old.End())})\n"
    to: ""
loses: [P3]
