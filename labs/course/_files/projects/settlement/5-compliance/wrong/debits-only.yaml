about: A hold stops payments from the account, but not payments to it.
edits:
  - {file: machine.go, from: "if m.held[leg.Account] {", to: "if m.held[leg.Account] && leg.Amount < 0 {"}
loses: ["no faults: L12"]
