# The server is killed while it writes a snapshot.
format: 1
faults:
  - {kind: kill, at: 1s, for: 1s, step: "fsync=snapshot.tmp"}
