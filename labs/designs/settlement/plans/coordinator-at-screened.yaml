# The coordinator crashes just before or after it logs a compliance verdict. If the new leader requests the verdict
# again, it gets the same one.
format: 1
faults:
  - kind: kill
    form: role
    at: 3s
    for: 4s
    wait: 2s
    role: coordinator at screened
  - kind: kill
    form: role
    at: 10s
    for: 4s
    wait: 2s
    role: coordinator at screened
  - kind: kill
    form: role
    at: 17s
    for: 4s
    wait: 2s
    role: coordinator at screened
  - kind: kill
    form: role
    at: 24s
    for: 4s
    wait: 2s
    role: coordinator at screened
