about: After a restart the node rebuilds the journal and the balances, but not the index of keys. A retry then pays again.
kind: safety
edits:
  - file: main.go
    from: "ledger.record(e.Payment, e.State)"
    to: "ledger.record(e.Payment, e.State)\n\t\tdelete(ledger.latest, e.Key)"
loses: [L3]
