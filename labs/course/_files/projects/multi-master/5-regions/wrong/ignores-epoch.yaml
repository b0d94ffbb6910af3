about: A group adopts range M without comparing epochs. A repeated or late copy of the handover replaces newer lists.
kind: safety
edits:
  - {file: move.go, from: "if c.Move.Epoch > m.epoch {", to: "if c.Store != nil {"}
loses: [S1]
