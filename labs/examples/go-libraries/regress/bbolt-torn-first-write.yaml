# bbolt writes the first four pages of a new database in place. If a power loss tears that write, every later Open fails or
# panics. The wipe only makes the server create its database again, so the file checks only R1.
# symptom: no read succeeded .* connection refused|the system does not start
format: 1
lab: compose-go-libraries
compose: [../compose.yaml]
promise: R1 recovers
open: bbolt v1.3.7 and v1.5.1 do not create a database atomically
signature:
  - R1/*
  - "crash/start-crash freelist.(*shared).Read: invalid freelist page page type is"
  - "crash/start-crash common.(*Page).FastCheck: assertion failed Page expected to be but self"
  - "crash/start-crash common.(*Page).FastCheck: fatal error fault"
  - "crash/start-crash common.(*Page).IsFreelistPage: fatal error fault"
  - "crash/start-crash exit: file size too small"
  - "crash/start-crash exit: invalid database"
run: {on: sim, seed: 1, seeds: 48, time: 2s, check: R1, set: store=bbolt}
faults:
  - {kind: wipe, nodes: [db], at: 500ms, for: 500ms}
  - {kind: power-loss, nodes: [db], at: 900ms, for: 200ms, step: "fsync=db"}
