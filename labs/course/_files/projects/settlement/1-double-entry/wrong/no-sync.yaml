about: The node writes each entry to its file, but replies without an fsync. A kill loses nothing, and a power loss does.
edits:
  - file: main.go
    from: "file.Append(Decode[Body](e))"
    to: "file.file.Write(append(kitEncode(e), '\\n'))"
loses: ["power loss: L3", "power loss: L7"]
