about: A candidate counts its votes in an integer, so a duplicated reply counts twice.
kind: safety
edits:
  - file: consensus.go
    from: "type raftNode struct {"
    to: "var raftVotes int\n\ntype raftNode struct {"
  - file: consensus.go
    from: "\tn.votes = map[string]bool{}\n"
    to: "\tn.votes, raftVotes = map[string]bool{}, 0\n"
  - file: consensus.go
    from: "n.votes[from] = true\n\tif len(n.votes) >="
    to: "raftVotes++\n\tif raftVotes >="
loses: [S1]
