about: The handler checks the key before it submits the payment, and apply does not check it. Concurrent retries pay twice.
kind: safety
edits:
  - file: main.go
    from: "\tif e, known := l.latest[p.Key]; known {\n\t\treturn e\n\t}\n"
    to: ""
  - file: main.go
    from: "e, err := replica.Submit("
    to: "var e Entry\n\t\tvar known bool\n\t\treplica.View(func() { e, known = ledger.latest[p.Key] })\n\t\tif known {\n\t\t\treturn answer(p, e), nil\n\t\t}\n\t\te, err := replica.Submit("
loses: [L3]
