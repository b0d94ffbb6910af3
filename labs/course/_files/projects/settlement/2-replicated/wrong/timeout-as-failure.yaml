about: After a timeout the node replies with error 11, although the payment may still be made.
kind: safety
edits:
  - file: main.go
    from: "if err != nil {\n\t\t\treturn nil, err\n\t\t}\n\t\treturn answer"
    to: "if err != nil {\n\t\t\treturn nil, &Error{Unavailable, \"try again\"}\n\t\t}\n\t\treturn answer"
loses: [L3]
