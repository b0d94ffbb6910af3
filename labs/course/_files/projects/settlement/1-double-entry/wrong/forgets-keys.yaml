about: After a restart the node rebuilds the journal and the balances, but not the index of keys. A retry then pays again.
edits:
  - file: main.go
    from: "ledger.record(e.Payment, e.State)"
    to: "ledger.record(e.Payment, e.State)\n\t\tdelete(ledger.latest, e.Key)"
loses: ["kills: L3", "power loss: L3"]
