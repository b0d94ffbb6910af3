about: A group ignores the abort of a payment that it does not know. A prepare that arrives later reserves funds permanently.
kind: safety
edits:
  - file: machine.go
    from: "m.record(p, c.State) // the entry keeps a late prepare from reserving funds"
    to: "// There is nothing to release."
loses: [L13]
