about: A leader sends its whole log again with every heartbeat.
kind: liveness
edits:
  - file: consensus.go
    from: "p.idle >= raftHeartbeat {\n"
    to: "p.idle >= raftHeartbeat {\n\t\t\tp.next = n.base + 1\n"
loses: [E2]
