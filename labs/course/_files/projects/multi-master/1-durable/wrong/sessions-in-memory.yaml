about: The node recovers its lists after a restart, but not its sessions. It executes resent transactions again, also when it replays its log.
kind: safety
edits:
  - file: main.go
    from: " // rebuilds the sessions as well as the lists"
    to: "\n\t\t\tclear(store.Sessions)"
loses: [S4]
