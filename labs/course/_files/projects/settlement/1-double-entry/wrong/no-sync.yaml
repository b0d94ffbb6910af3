about: The node writes each entry to its file, but replies without an fsync. A kill loses nothing, and a power loss does.
kind: safety
edits:
  - file: main.go
    from: "file.Append(Decode[Body](e))"
    to: "file.file.Write(append(kitEncode(e), '\\n'))"
loses: [L7]
