# Region A is cut off. For 10 s, A serves its own clients, and sends from other regions to keyspace A fail. Then region
# B takes over the keyspace, and those sends succeed again. Region A still serves its own clients.
format: 1
faults:
  - kind: partition
    form: region
    at: 4s
    for: 24s
    nodes: [a1, a2, a3]
    aim: A
  - kind: ops
    form: promote
    at: 14s
    for: 20s
    group: A
    nodes: [b1]
