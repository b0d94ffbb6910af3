# The coordinator sends a prepare and crashes before it receives the vote. The new leader repeats the prepare. The
# participant already holds the reservation, and votes as before.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: coordinator at prepare
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: coordinator at prepare
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: coordinator at prepare
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: coordinator at prepare
