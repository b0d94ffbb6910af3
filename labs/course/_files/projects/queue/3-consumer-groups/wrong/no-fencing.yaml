about: Any member of a group may poll and commit, whatever its generation and its shards are.
kind: safety
edits:
  - file: state.go
    from: "return generation == g.generation && g.owners[shard] == member"
    to: "_, known := g.sessions[member]\n\treturn known"
loses: [G2]
