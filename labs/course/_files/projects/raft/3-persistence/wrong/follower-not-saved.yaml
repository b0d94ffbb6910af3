about: A follower keeps the entries that it receives only in memory.
kind: safety
edits:
  - file: consensus.go
    from: "\t\t\t\tn.put(index, e)"
    to: "\t\t\t\tn.log = append(n.log[:index-n.base], e)"
  - file: consensus.go
    from: "case line[\"entry\"] != nil:"
    to: "case line[\"entry\"] != nil && number(line[\"index\"]) <= n.last()+1:"
loses: [S6]
