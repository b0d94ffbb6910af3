about: Each node keeps a ledger of its own.
kind: skips-topic
edits:
  - file: main.go
    from: "ledger := newLedger()"
    to: "ledger := newLedger()\n\tc.Groups[c.Group] = []string{c.ID}"
loses: [F1]
