# The server is killed after it has renamed a snapshot.
format: 1
faults:
  - {kind: kill, at: 1s, for: 1s, step: "rename=snapshot"}
