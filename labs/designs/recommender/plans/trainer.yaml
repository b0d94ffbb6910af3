# Kills the trainer during a training job, three times. Each time, another node must produce the identical model.
format: 1
faults:
  - kind: kill
    form: role
    at: 12s
    for: 6s
    wait: 8s
    role: trainer
  - kind: kill
    form: role
    at: 28s
    for: 6s
    wait: 10s
    role: trainer
  - kind: kill
    form: role
    at: 46s
    for: 6s
    wait: 10s
    role: trainer
