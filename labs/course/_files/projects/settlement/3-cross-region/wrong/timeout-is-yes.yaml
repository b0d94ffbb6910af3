about: The coordinator posts a payment if the other group's vote does not arrive.
kind: safety
edits:
  - file: commit.go
    from: "state = \"expired\""
    to: "state = \"posted\""
loses: [L2, L8]
