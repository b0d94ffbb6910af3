about: Every member gets all shards, and no request is fenced.
kind: skips-topic
edits:
  - file: state.go
    from: "if g.owners[shard] == member {"
    to: "if true {"
  - file: state.go
    from: "return generation == g.generation && g.owners[shard] == member"
    to: "return true"
loses: [F1]
