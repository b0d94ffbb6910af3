rules:
  saves-term: {wrong: term-not-saved}
  saves-vote: {wrong: vote-not-saved}
  saves-log: {wrong: follower-not-saved}
  saves-before-sending: {wrong: votes-before-saving}
  leader-saves-first:
    about: A leader counts its own copy of an entry at once, and saves the entry only at its next tick.
    edits:
      - {file: consensus.go, from: "if len(n.unsaved) > 0 {", to: "if len(n.unsaved) > 0 && n.progress == nil {"}
      - {file: consensus.go, from: "n.forward(0)", to: "n.file.Append(n.unsaved...)\nn.unsaved = nil\nn.forward(0)"}
  loads:
    about: A node reports before it has loaded its state.
    edits: [{file: consensus.go, from: "\tn.load()", to: "n.flush()\nn.load()"}]
  applies-again:
    about: A restarted node takes its whole log for applied.
    edits: [{file: consensus.go, from: "\tn.load()", to: "n.load()\nn.commit = n.last()"}]
  syncs-folder:
    about: A node does not sync the folder of its new file.
    edits:
      - file: node.go
        from: "func syncFolderOf("
        to: "func syncFolderOf(string) error { return nil }\n\nfunc unused("
