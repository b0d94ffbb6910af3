# The coordinator logs its decision and crashes while sending it. The new leader resends the decision.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: coordinator at resolve
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: coordinator at resolve
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: coordinator at resolve
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: coordinator at resolve
