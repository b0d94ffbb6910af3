# A participant receives the decision, and crashes just before or after it posts its legs. The legs are still posted
# exactly once.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: participant at resolve
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: participant at resolve
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: participant at resolve
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: participant at resolve
