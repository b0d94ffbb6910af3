about: A node sends its vote first, and saves it afterwards.
kind: safety
edits:
  - file: consensus.go
    from: "\tn.send(from, Body{\"type\": \"raft_voted\", \"granted\": granted})"
    to: "\tlines := n.unsaved\n\tn.unsaved = nil\n\tn.send(from, Body{\"type\": \"raft_voted\", \"granted\": granted})\n\tn.unsaved = lines"
loses: [S2]
