about: The node refuses every promotion.
kind: skips-topic
edits:
  - file: main.go
    from: "return replica.Submit(Command{Promote: &r}, wait)"
    to: "return nil, &Error{Unavailable, \"not now\"}"
loses: [F1]
