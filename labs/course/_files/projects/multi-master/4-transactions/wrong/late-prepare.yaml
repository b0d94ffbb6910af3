about: A range prepares a transaction that it has already aborted. Nothing releases those locks.
kind: liveness
edits:
  - file: shard.go
    from: "if s.finished[t.ID()] {\n\t\treturn Outcome"
    to: "if false {\n\t\treturn Outcome"
loses: [S6]
