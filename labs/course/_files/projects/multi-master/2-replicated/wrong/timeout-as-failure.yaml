about: After a timeout, the node replies with the definite error 11. The transaction is in the log, and commits later.
kind: safety
edits:
  - file: main.go
    from: "return nil, err // Timeout: the transaction may still commit"
    to: "return nil, &Error{Unavailable, \"no majority\"}"
loses: [S1, S3]
