about: Any member of a group may poll and commit, whatever its generation and its shards are.
edits:
  - file: state.go
    from: "return generation == g.generation && g.owners[shard] == member"
    to: "_, known := g.sessions[member]\n\treturn known"
loses: ["no faults: G2", "partitions: G2", "lossy network: G2", "power loss: G2"]
