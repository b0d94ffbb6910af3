about: A mirror appends a repeated batch again.
kind: safety
edits:
  - file: state.go
    from: "r.Seq == mirror.End()+1"
    to: "true"
loses: [Q1, Q2, Q3]
