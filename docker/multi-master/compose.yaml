# The multi-master store: three regions of three nodes. In this folder:
#
#   make -C ../.. linux-$(go env GOARCH)
#   export LAB_PROGRAM=lab-linux-$(go env GOARCH)
#   docker compose up --build --detach
#   curl 127.0.0.1:7201/txn -d '{"ops":[{"f":"w","key":"A1/x","value":7}]}'
#   docker compose down --volumes
#
# Only the analytics replicas a3, b3 and c3 answer scan and aggregate.
version: "2.4"

x-node: &node
  build: {context: ../.., dockerfile: docker/Dockerfile, args: [LAB_PROGRAM]}
  command: >-
    node multi-master --listen :7000 --data /data --bug=${bug:-}
    --set raft-snapshot-entries=${snapshot:-1000},transfer-bytes=${part:-262144}
  x-lab-go: ../../cmd/node

services:
  a1: {<<: *node, environment: [LAB_NODE_ID=a1], volumes: ["a1:/data"], ports: ["127.0.0.1:7201:7000"]}
  a2: {<<: *node, environment: [LAB_NODE_ID=a2], volumes: ["a2:/data"], ports: ["127.0.0.1:7202:7000"]}
  a3: {<<: *node, environment: [LAB_NODE_ID=a3], volumes: ["a3:/data"], ports: ["127.0.0.1:7203:7000"]}
  b1: {<<: *node, environment: [LAB_NODE_ID=b1], volumes: ["b1:/data"], ports: ["127.0.0.1:7204:7000"]}
  b2: {<<: *node, environment: [LAB_NODE_ID=b2], volumes: ["b2:/data"], ports: ["127.0.0.1:7205:7000"]}
  b3: {<<: *node, environment: [LAB_NODE_ID=b3], volumes: ["b3:/data"], ports: ["127.0.0.1:7206:7000"]}
  c1: {<<: *node, environment: [LAB_NODE_ID=c1], volumes: ["c1:/data"], ports: ["127.0.0.1:7207:7000"]}
  c2: {<<: *node, environment: [LAB_NODE_ID=c2], volumes: ["c2:/data"], ports: ["127.0.0.1:7208:7000"]}
  c3: {<<: *node, environment: [LAB_NODE_ID=c3], volumes: ["c3:/data"], ports: ["127.0.0.1:7209:7000"]}

volumes: {a1, a2, a3, b1, b2, b3, c1, c2, c3}

x-lab:
  ignore: [build] # the image has the whole of lab, whereas the simulator runs only cmd/node
  workload: txn-list-append
  consistency: strict-serializable
  quorums: [[a1, a2, a3], [b1, b2, b3], [c1, c2, c3]]
  client: ../client multi-master
  rate: 20
  concurrency: 6
  set: {bug: "", snapshot: 1000, part: 262144}
  knobs:
    snapshot: {min: 20, max: 200}
    part: {min: 512, max: 16384}
