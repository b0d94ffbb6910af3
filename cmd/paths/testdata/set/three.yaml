x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    NODES: n1 n2 n3
  volumes: [/data]

services:
  n1: *server
  n2: *server
  n3: *server

x-lab:
  workload: set
  client: ../client set
  set: {bug: none}
