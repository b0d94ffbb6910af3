about: A prepared transaction locks only the keys that it appends to. A key that it has read can change before it commits.
kind: safety
edits:
  - {file: shard.go, from: "\t\ts.locks[op.Key] = t.ID()\n", to: "\t\tif op.F == \"append\" {\n\t\t\ts.locks[op.Key] = t.ID()\n\t\t}\n"}
loses: [S1]
