# A participant votes, and the coordinator crashes before it decides. The new leader requests the votes again, and
# either decides or lets the payment expire.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: coordinator at vote
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: coordinator at vote
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: coordinator at vote
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: coordinator at vote
