about: Each node answers reads from its own copy, which is stale while the node lags or is cut off.
kind: safety
edits:
  - file: reads.go
    from: "if _, err := replica.Submit(Command{}, wait); err != nil {\n\t\t\treturn nil, err\n\t\t}\n\t\t"
    to: ""
loses: [L9]
