x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
  volumes: [/data]

services:
  views: *server
  n1: *server
  n2: *server
  n3: *server

x-lab:
  workload: lin-kv
  client: ../client lin-kv
  nodes: [n1, n2, n3]
  set: {bug: none}
