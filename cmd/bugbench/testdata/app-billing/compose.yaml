x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale} # the deduplication window
  volumes: [/data]

services:
  shop1: {<<: *server, command: [shop]}
  shop2: {<<: *server, command: [shop]}
  billing: {<<: *server, command: [billing]}

x-lab:
  workload: set
  consistency: exactly-once
  client: ../app/client set
  nodes: [shop1, shop2]
  set: {bug: none, scale: 10s}
