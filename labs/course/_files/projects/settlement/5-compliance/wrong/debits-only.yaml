about: A hold stops payments from the account, but not payments to it.
edits:
  - {file: machine.go, from: "if m.held[leg.Account] {", to: "if m.held[leg.Account] && leg.Amount < 0 {"}
loses:
  - "no faults: L2"
  - "no faults: L3"
  - "no faults: L4"
  - "no faults: L5"
  - "no faults: L12"
  - "cut: A1"
  - "cut: L12"
  - "crashes: L12"
  - "unreliable links: L12"
