about: A move transfers the lists of range M, but not its sessions. The new owner executes a resent transaction again.
edits:
  - {file: move.go, from: "m.group, c.Store", to: "m.group, &Store{c.Store.Lists, m.store.Sessions}"}
loses: ["no faults: S1", "no faults: S4", "cut: A1", "late copies: S1"]
