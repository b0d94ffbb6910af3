about: A node releases its lock between checking that it has not voted and voting.
kind: safety
edits:
  - file: consensus.go
    from: "\t\tn.setTerm(n.term, from)\n"
    to: "\t\tn.flush()\n\t\tn.mu.Unlock()\n\t\tn.mu.Lock()\n\t\tn.setTerm(n.term, from)\n"
loses: [S2]
