about: A member stays in its group until it leaves, so a crashed consumer keeps its shards.
edits:
  - file: main.go
    from: "\t\tgo expireSessions(replica, q.groups)\n"
    to: ""
loses: ["no faults: G4", "power loss: G4"]
