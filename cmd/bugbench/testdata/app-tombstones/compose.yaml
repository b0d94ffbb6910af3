x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale} # the grace period of a tombstone
    PEERS: n1,n2,n3
  volumes: [/data]

services:
  n1: *server
  n2: *server
  n3: *server

x-lab:
  workload: custom
  client: ../app/client tokens
  set: {bug: none, scale: 10s}
