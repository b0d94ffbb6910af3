services:
  api:
    x-lab-go: ./server
    environment: {STORES: "${stores}", COUNTS: "${counts}"}
  db1: {x-lab-go: ./server}
  db2: {x-lab-go: ./server}
  db3: {x-lab-go: ./server}

x-lab:
  workload: unique-ids
  client: ./client
  nodes: [api]
  rate: 10
  quorums: [db1, db2, db3]
  failover_within: 2s
  set:
    stores: db1 # the stores that api tries in turn; the stores never talk to each other
    counts: "" # if not empty, api has the bug of a late write
