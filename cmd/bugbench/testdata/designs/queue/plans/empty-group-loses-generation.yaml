# All consumers are away for more than 2 minutes.
format: 1
faults:
  - {kind: client-crash, form: all, at: 20s, for: 130s}
