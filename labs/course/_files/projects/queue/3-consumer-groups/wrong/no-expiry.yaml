about: A member stays in its group until it leaves, so a crashed consumer keeps its shards.
kind: liveness
edits:
  - file: main.go
    from: "\t\tgo expireSessions(replica, q.groups)\n"
    to: ""
loses: [G4]
