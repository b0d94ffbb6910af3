x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale} # the grace period of an unpublished blob
  volumes: [/data]

services:
  api1: {<<: *server, command: [api]}
  api2: {<<: *server, command: [api]}
  sweeper: {<<: *server, command: [sweeper]}
  blobs: {<<: *server, command: [blobs]}
  catalog: {<<: *server, command: [catalog]}

x-lab:
  workload: set
  client: ../app/client uploads
  nodes: [api1, api2]
  set: {bug: none, scale: 10s}
