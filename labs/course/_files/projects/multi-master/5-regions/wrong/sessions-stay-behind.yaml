about: A move transfers the lists of range M, but not its sessions. The new owner executes a resent transaction again.
kind: safety
edits:
  - {file: move.go, from: "m.group, c.Store", to: "m.group, &Store{c.Store.Lists, m.store.Sessions}"}
loses: [S4]
