x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
  volumes: [/data]

services:
  store: *server

x-lab:
  workload: log
  consistency: exactly-once
  client: ../client log
  set: {bug: none}
