about: The node replies at once, and appends the entry to its file in the background.
edits:
  - {file: main.go, from: "file.Append(Decode[Body](e))", to: "go file.Append(Decode[Body](e))"}
loses: ["power loss: L3", "power loss: L7"]
