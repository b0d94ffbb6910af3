about: The check of the funds uses the balance, and ignores reserves. Two payments can then spend the same money.
kind: safety
edits:
  - {file: machine.go, from: "-m.pending[leg.Account])", to: ")"}
loses: [L8]
