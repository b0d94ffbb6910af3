about: Group A stores both ranges. The store is consistent, but range B is unavailable whenever group A is.
kind: skips-topic
edits:
  - {file: main.go, from: "group := t.Ranges()[0]", to: "group := \"A\""}
loses: [A1]
