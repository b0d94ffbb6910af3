about: A node collects committed entries under its lock, but passes them to the applier after the unlock.
kind: safety
edits:
  - file: consensus.go
    from: "type raftNode struct {"
    to: "var raftReady []kitCommand\n\ntype raftNode struct {"
  - file: consensus.go
    from: "\tdefer n.mu.Unlock()\n\tf()\n\tn.flush()\n"
    to: "\tf()\n\tn.flush()\n\tready := raftReady\n\traftReady = nil\n\tn.mu.Unlock()\n\tfor _, command := range ready {\n\t\tn.applier.committed(command)\n\t}\n"
  - file: consensus.go
    from: "n.applier.committed(e.kitCommand)"
    to: "raftReady = append(raftReady, e.kitCommand)"
loses: [S3]
