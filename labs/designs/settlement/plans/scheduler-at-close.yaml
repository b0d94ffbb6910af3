# The leader of a region's first shard crashes 20 ms after a request to close a settlement window. The new leader closes
# the window again, and the window's payments are settled exactly once.
format: 1
faults:
  - kind: ops
    form: close-window
    at: 3s
    for: 5s
    group: EU
  - kind: kill
    form: leader
    at: 3.04s
    for: 3s
    role: leader of EU1
  - kind: ops
    form: close-window
    at: 11s
    for: 5s
    group: US
  - kind: kill
    form: leader
    at: 11.04s
    for: 3s
    role: leader of US1
  - kind: ops
    form: close-window
    at: 19s
    for: 5s
    group: AP
  - kind: kill
    form: leader
    at: 19.04s
    for: 3s
    role: leader of AP1
  - kind: ops
    form: close-window
    at: 27s
    for: 5s
    group: EU
  - kind: kill
    form: leader
    at: 27.04s
    for: 3s
    role: leader of EU1
