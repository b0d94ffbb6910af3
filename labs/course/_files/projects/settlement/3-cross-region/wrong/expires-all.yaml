about: Every payment between regions expires at once.
kind: skips-topic
edits:
  - file: machine.go
    from: "m.reserve(p, +1)"
    to: "if true {\n\t\tm.record(p, \"expired\")\n\t\treturn\n\t}\n\tm.reserve(p, +1)"
loses: [F1]
