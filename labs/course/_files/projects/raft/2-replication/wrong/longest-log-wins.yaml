about: A voter compares the lengths of the logs, and not their last terms.
kind: safety
edits:
  - file: consensus.go
    from: "newer := number(b[\"last_term\"]) - n.termAt(n.last())"
    to: "newer := 0"
loses: [S5]
