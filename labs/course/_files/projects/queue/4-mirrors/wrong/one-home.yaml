about: Group A serves both keyspaces, and group B only mirrors them.
edits:
  - file: state.go
    from: "return homeOf(shard) == g.name"
    to: "return g.name == \"A\""
loses: ["no faults: L1", "region cut: A1"]
