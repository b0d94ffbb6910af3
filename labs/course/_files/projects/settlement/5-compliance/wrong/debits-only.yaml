about: A hold stops payments from the account, but not payments to it.
kind: safety
edits:
  - {file: machine.go, from: "if m.held[leg.Account] {", to: "if m.held[leg.Account] && leg.Amount < 0 {"}
loses: [L12]
