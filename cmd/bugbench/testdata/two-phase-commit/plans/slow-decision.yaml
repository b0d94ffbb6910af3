# The participants inquire while the coordinator waits for its disk.
format: 1
faults:
  - {kind: disk, form: slow, nodes: [coordinator], damage: {form: slow, delay: 1500ms}, at: 1s, for: 4s}
