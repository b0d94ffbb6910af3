about: A leader answers reads from its own state.
kind: safety
edits:
  - file: consensus.go
    from: "\treturn r.applier.submit("
    to: "\tif any(command) == (listCommand{}) && r.Leading() {\n\t\tvar result R\n\t\tr.View(func() { result = r.applier.apply(command) })\n\t\treturn result, nil\n\t}\n\treturn r.applier.submit("
loses: [S4]
