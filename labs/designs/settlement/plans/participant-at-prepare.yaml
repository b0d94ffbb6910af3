# A participant receives a prepare and crashes before its vote arrives. The coordinator repeats the prepare at the
# participant's new leader.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: participant at prepare
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: participant at prepare
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: participant at prepare
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: participant at prepare
