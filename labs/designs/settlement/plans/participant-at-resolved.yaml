# A participant posts its legs and crashes while confirming that. Its new leader sends the confirmation again.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: participant at resolved
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: participant at resolved
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: participant at resolved
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: participant at resolved
