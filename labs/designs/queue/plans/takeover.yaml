# Region A is cut off and keeps serving its own clients. Region B takes over keyspace A with the records that it has
# mirrored. After the partition heals, A reports the acknowledged records that B lacks, and later gets its keyspace
# back.
format: 1
faults:
  - kind: partition
    form: region
    at: 4s
    for: 14s
    nodes: [a1, a2, a3]
    aim: A
  - kind: ops
    form: promote
    at: 10s
    for: 22s
    group: A
    nodes: [b1]
