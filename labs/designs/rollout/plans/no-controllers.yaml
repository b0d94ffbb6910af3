# All controllers go down together, first for 12 s and then for 10 s. Meanwhile the stable version answers all users,
# and no version can be released.
format: 1
faults:
  - kind: kill
    form: role
    at: 4s
    for: 12s
    role: all controllers
  - kind: power-loss
    form: role
    at: 21s
    for: 10s
    role: all controllers
