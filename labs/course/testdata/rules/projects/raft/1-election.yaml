rules:
  starts-elections: {wrong: fixed-leader}
  one-vote: {wrong: votes-twice}
  needs-majority: {wrong: counts-votes-twice}
  heartbeats:
    about: A leader sends heartbeats less often than its followers time out.
    edits: [{file: consensus.go, from: "raftHeartbeat = 2 ", to: "raftHeartbeat = 12"}]
  follows-higher-term:
    about: A node keeps the leader of its old term in a higher term.
    edits: [{file: consensus.go, from: "\t\t\t\t\tn.follow(\"\")", to: n.follow(n.leader)}]
  refuses-old-requests: {wrong: accepts-old-leader}
  ignores-old-replies: {wrong: counts-old-votes}
  reports:
    about: A node does not report its vote.
    edits: [{file: consensus.go, from: "Vote: n.vote, ", to: ""}]
  leading:
    about: Leading is never true.
    edits: [{file: consensus.go, from: "return n.progress != nil", to: "return false"}]
