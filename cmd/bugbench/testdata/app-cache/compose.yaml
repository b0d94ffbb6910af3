x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale}

services:
  api1: *server
  api2: *server
  cache: *server
  store: {<<: *server, volumes: [/data]}

x-lab:
  workload: lin-kv
  client: ../client register
  nodes: [api1, api2]
  set: {bug: none, scale: 10s}
