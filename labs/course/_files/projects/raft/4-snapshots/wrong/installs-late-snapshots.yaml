about: A follower installs a late or duplicated snapshot, and discards the entries after it.
kind: safety
edits:
  - file: consensus.go
    from: "index <= n.commit || index <= n.last() && n.termAt(index) == number(b[\"base_term\"])"
    to: "index < n.base"
loses: [S6]
