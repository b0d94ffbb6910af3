x-node: &node
  build:
    context: .
    args:
      PYTHON_IMAGE: ${PYTHON_IMAGE:-python:3.12-slim}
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
  client: client.py
  rate: 30
  set: {bug: "false"}
