about: A leader commits an entry of an earlier term by counting its replicas (Figure 8 of the paper).
kind: safety
edits:
  - file: consensus.go
    from: " && n.termAt(index) == n.term"
    to: ""
  - file: consensus.go
    from: "\tn.put(n.last()+1, raftEntry{Term: n.term}) // commits the entries of earlier terms\n"
    to: ""
  - file: consensus.go
    from: "if len(entries) == 0 && b[\"probe\"] == nil {"
    to: "if len(entries) == 0 && b[\"probe\"] == nil && index <= number(b[\"commit\"]) {"
loses: [S7]
