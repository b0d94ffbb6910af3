# A participant votes and crashes. The reservation is in its log, so its new leader can apply the decision.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: participant at vote
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: participant at vote
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: participant at vote
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: participant at vote
