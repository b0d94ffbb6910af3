about: Group A stores both ranges. The store is consistent, but range B is unavailable whenever group A is.
edits:
  - {file: main.go, from: "group := t.Ranges()[0]", to: "group := \"A\""}
loses: ["cut: A1", "group down: A1"]
