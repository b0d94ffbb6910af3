about: A group adopts range M without comparing epochs. A repeated or late copy of the handover replaces newer lists.
edits:
  - {file: move.go, from: "if c.Move.Epoch > m.epoch {", to: "if c.Store != nil {"}
loses: ["no faults: S1", "no faults: S4", "cut: A1", "broken move: S2", "broken move: S6", "broken move: R1", "late copies: S1"]
