# Badger creates a memtable's file and then sets its size. A kill between the two calls leaves an empty file, and the next
# Open fails with "Create a new file". That attempt sets the size, so a second Open succeeds. The service has no restart policy.
# symptom: no read succeeded .* connection refused
format: 1
lab: compose-go-libraries
compose: [../compose.yaml]
promise: R1 recovers
open: Badger v4.7.0 and v4.9.6 treat an empty .mem file as an error
signature: ["R1/not-restarted exit: while opening memtables err while opening fid err"]
run: {on: sim, seed: 1, seeds: 2, time: 20s}
faults:
  - {kind: kill, nodes: [db], at: 500ms, for: 1s, graceful: true}
  - {kind: kill, nodes: [db], at: 1400ms, for: 200ms, step: "call=openat:*.mem"}
