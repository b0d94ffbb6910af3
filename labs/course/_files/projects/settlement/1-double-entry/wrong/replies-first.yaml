about: The node replies at once, and appends the entry to its file in the background.
kind: safety
edits:
  - {file: main.go, from: "file.Append(Decode[Body](e))", to: "go file.Append(Decode[Body](e))"}
loses: [L7]
