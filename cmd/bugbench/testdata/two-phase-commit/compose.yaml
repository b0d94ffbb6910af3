x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    PARTICIPANTS: p1,p2
  volumes: [/data]

services:
  coordinator: *server
  p1: *server
  p2: *server

x-lab:
  workload: txn-list-append
  consistency: strict-serializable
  client: ../client txn-list-append
  nodes: [coordinator]
  set: {bug: none}
