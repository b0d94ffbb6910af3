about: The assignment of shards follows the iteration order of a map, so it differs between nodes.
kind: safety
edits:
  - file: state.go
    from: "slices.Sorted(maps"
    to: "slices.Collect(maps"
loses: [G1]
