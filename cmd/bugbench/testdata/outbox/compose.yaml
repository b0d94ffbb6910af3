x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
  volumes: [/data]

services:
  producer: *server
  consumer: *server

x-lab:
  workload: log
  consistency: exactly-once
  client: ../client log
  nodes: [producer]
  set: {bug: none}
