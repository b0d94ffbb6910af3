x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale}

services:
  worker1: *server
  worker2: *server
  queue: {<<: *server, volumes: [/data]}
  store: {<<: *server, volumes: [/data]}

x-lab:
  workload: set
  consistency: exactly-once
  client: ../client set
  nodes: [queue]
  set: {bug: none, scale: 10s}
