rules:
  reports-promptly:
    about: A node reports only at its ticks.
    of: raft/1-election
    edits:
      - {file: consensus.go, from: "\tn.c.Report(", to: "}\n\nfunc (n *raftNode) report() {\nn.c.Report("}
      - {file: consensus.go, from: "n.forward(0)", to: "n.report()\nn.forward(0)"}
  reports-whole-changes:
    about: A node reports a higher term before it has forgotten the leader of its old term.
    of: raft/1-election
    edits: [{file: consensus.go, from: 'n.setTerm(term, "")', to: "n.setTerm(term, \"\")\nn.flush()"}]
  saves-before-reporting:
    about: A node reports its state first, and saves it afterwards.
    of: raft/3-persistence
    edits:
      - {file: consensus.go, from: "\t\tn.file.Append(n.unsaved...)", to: "defer n.file.Append(n.unsaved...)"}
  no-pre-votes:
    about: One tick before an election, a node reports the term and the vote that a pre-vote would propose.
    of: raft/1-election
    edits:
      - file: consensus.go
        from: "\t\t\tn.campaign()\n\t\t}"
        to: "n.campaign()\n} else if n.timer == 1 {\nn.c.Report(RaftState{Term: n.term + 1, Vote: n.c.ID})\n}"
  few-messages:
    about: A leader sends each heartbeat 20 times.
    of: raft/1-election
    edits: [{file: consensus.go, from: "n.send(to, b)", to: "for range 20 {\nn.send(to, b)\n}"}]
  few-bytes: {of: raft/2-replication, wrong: resends-the-log}
  recovers:
    about: A follower waits 5.5 s for its leader before it starts an election.
    of: raft/1-election
    edits:
      - {file: consensus.go, from: "\tn.resetTimer()\n\treturn true", to: "n.timer = 55 + rand.Intn(5)\nreturn true"}
