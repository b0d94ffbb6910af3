about: The node releases its lock between the checks of a payment and its entry. Two payments can spend the same money.
kind: safety
edits:
  - file: main.go
    from: "\t\t\te = ledger.record(p, decide(ledger, p))"
    to: "\t\t\tstate := decide(ledger, p)\n\t\t\tmu.Unlock()\n\t\t\tmu.Lock()\n\t\t\te = ledger.record(p, state)"
loses: [L3, L8]
