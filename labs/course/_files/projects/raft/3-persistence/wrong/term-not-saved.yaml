about: A node keeps its term and its vote only in memory.
kind: safety
edits:
  - file: consensus.go
    from: "\tn.unsaved = append(n.unsaved, Body{\"term\": term, \"vote\": vote})\n"
    to: ""
loses: [S2]
