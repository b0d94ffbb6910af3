about: The node refuses every transaction across ranges.
kind: skips-topic
edits:
  - file: main.go
    from: "outcome, err := s.Run("
    to: "if len(t.Ranges()) > 1 {\n\t\t\t\treturn gaveUp.Reply()\n\t\t\t}\n\t\t\toutcome, err := s.Run("
loses: [F1]
