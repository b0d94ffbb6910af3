# The settlement ledger: six replicas, and their routers, compliance services and FX engine. In this folder:
#
#   make -C ../.. linux-$(go env GOARCH)
#   export LAB_PROGRAM=lab-linux-$(go env GOARCH)
#   docker compose up --build --detach
#   curl 127.0.0.1:7401/pay -d '{"client":"EU1/me","key":"k1","from":"EU1/@issue/EUR","to":"EU1/anna/EUR","amount":5}'
#   docker compose down --volumes
#
# The variable "retention" sets how long receipts and statements are kept.
version: "2.4"

x-node: &node
  build: {context: ../.., dockerfile: docker/Dockerfile, args: [LAB_PROGRAM]}
  command: >-
    node settlement --listen :7000 --data /data --bug=${bug:-}
    --set raft-snapshot-entries=${snapshot:-1000},transfer-bytes=${part:-262144}
    --set retention-period=${retention:-24h}
  x-lab-go: ../../cmd/node

services:
  l1: {<<: *node, environment: [LAB_NODE_ID=l1], volumes: ["l1:/data"], ports: ["127.0.0.1:7401:7000"]}
  l2: {<<: *node, environment: [LAB_NODE_ID=l2], volumes: ["l2:/data"], ports: ["127.0.0.1:7402:7000"]}
  l3: {<<: *node, environment: [LAB_NODE_ID=l3], volumes: ["l3:/data"], ports: ["127.0.0.1:7403:7000"]}
  l4: {<<: *node, environment: [LAB_NODE_ID=l4], volumes: ["l4:/data"], ports: ["127.0.0.1:7404:7000"]}
  l5: {<<: *node, environment: [LAB_NODE_ID=l5], volumes: ["l5:/data"], ports: ["127.0.0.1:7405:7000"]}
  l6: {<<: *node, environment: [LAB_NODE_ID=l6], volumes: ["l6:/data"], ports: ["127.0.0.1:7406:7000"]}
  router-eu: {<<: *node, environment: [LAB_NODE_ID=router-eu], volumes: ["router-eu:/data"], ports: ["127.0.0.1:7407:7000"]}
  router-us: {<<: *node, environment: [LAB_NODE_ID=router-us], volumes: ["router-us:/data"], ports: ["127.0.0.1:7408:7000"]}
  router-ap: {<<: *node, environment: [LAB_NODE_ID=router-ap], volumes: ["router-ap:/data"], ports: ["127.0.0.1:7409:7000"]}
  compliance-eu: {<<: *node, environment: [LAB_NODE_ID=compliance-eu], volumes: ["compliance-eu:/data"]}
  compliance-us: {<<: *node, environment: [LAB_NODE_ID=compliance-us], volumes: ["compliance-us:/data"]}
  compliance-ap: {<<: *node, environment: [LAB_NODE_ID=compliance-ap], volumes: ["compliance-ap:/data"]}
  fx: {<<: *node, environment: [LAB_NODE_ID=fx], volumes: ["fx:/data"]}

volumes: {l1, l2, l3, l4, l5, l6, router-eu, router-us, router-ap, compliance-eu, compliance-us, compliance-ap, fx}

x-lab:
  ignore: [build] # the image has the whole of lab, whereas the simulator runs only cmd/node
  workload: counter
  consistency: strong
  roles: {ledger: [l1, l2, l3, l4, l5, l6]}
  nodes: [ledger, router-eu, router-us, router-ap]
  quorums: [ledger]
  client: ../client settlement
  timeout: 15s # the client retries a payment
  rate: 20
  concurrency: 6
  set: {bug: "", snapshot: 1000, part: 262144, retention: 20s} # short, so that a run under lab reaches a compaction
  knobs:
    snapshot: {min: 20, max: 200}
    part: {min: 512, max: 16384}
