x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale} # the length of a read lease
    EDGES: edge1,edge2
  volumes: [/data]

services:
  edge1: {<<: *server, command: [edge]}
  edge2: {<<: *server, command: [edge]}
  origin: {<<: *server, command: [origin]}

x-lab:
  workload: lin-kv
  client: ../app/client register
  nodes: [edge1, edge2]
  set: {bug: none, scale: 10s}
