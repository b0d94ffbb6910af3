# Cuts off region A while a job runs, and wipes the disks of its nodes one after another.
# This destroys every copy of the checkpoints of that region's shards.
format: 1
faults:
  - kind: partition
    form: region
    at: 3s
    for: 28s
    nodes: [a1, a2, a3]
  - kind: wipe
    form: one
    at: 4s
    for: 2s
    nodes: [a1]
  - kind: wipe
    form: one
    at: 12s
    for: 2s
    nodes: [a2]
  - kind: wipe
    form: one
    at: 20s
    for: 2s
    nodes: [a3]
