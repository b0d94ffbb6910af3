x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale}

services:
  orders: *server
  payments: {<<: *server, volumes: [/data]}

x-lab:
  workload: set
  consistency: exactly-once
  client: ../client set
  nodes: [orders]
  set: {bug: none, scale: 10s}
