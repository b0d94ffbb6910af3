# A participant posts its legs, and the coordinator crashes before it logs the confirmation. The new leader resends the
# decision, and no leg is posted twice.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: coordinator at resolved
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: coordinator at resolved
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: coordinator at resolved
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: coordinator at resolved
