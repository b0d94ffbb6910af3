x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
  volumes: [/data]

services:
  locks: *server

x-lab:
  workload: lock
  consistency: lease
  client: ../client lock
  set: {bug: none}
