about: The home group posts a payment without asking the other group, and notifies it afterwards.
kind: skips-topic
edits:
  - file: commit.go
    from: "s.askOther(Command{Step: \"admit\", Payment: p})"
    to: "\"reserved\", error(nil)"
loses: [F2]
