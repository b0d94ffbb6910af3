x-node: &node
  x-lab-go: ./server
  environment:
    NODES: n1,n2,n3
    READS: ${reads:-log}

services:
  n1: {<<: *node, hostname: n1, volumes: ["n1:/data"]}
  n2: {<<: *node, hostname: n2, volumes: ["n2:/data"]}
  n3: {<<: *node, hostname: n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

x-lab:
  workload: lin-kv
  client: ./client
  rate: 50
  set: {reads: log} # or local: any node answers from its own state
