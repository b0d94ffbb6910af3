about: A leader keeps matchIndex from its earlier term.
kind: safety
edits:
  - file: consensus.go
    from: "type raftNode struct {"
    to: "var raftMatchIndex = map[string]int{}\n\ntype raftNode struct {"
  - file: consensus.go
    from: "next: n.last() + 1, commit: -1"
    to: "next: n.last() + 1, match: raftMatchIndex[id], commit: -1"
  - file: consensus.go
    from: "max(p.next, index+1)\n"
    to: "max(p.next, index+1)\n\t\traftMatchIndex[from] = p.match\n"
loses: [S7]
