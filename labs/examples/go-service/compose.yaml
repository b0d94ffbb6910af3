x-node: &node
  x-lab-go: ./server
  environment:
    NODES: n1,n2,n3
    BUG: ${bug:-false}

services:
  n1: {<<: *node, volumes: ["n1:/data"]}
  n2: {<<: *node, volumes: ["n2:/data"]}
  n3: {<<: *node, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

x-lab:
  workload: lin-kv
  client: ./client
  rate: 30
  set: {bug: "false"} # true: a node acknowledges a write before fsync
