x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale} # the timeout of the failure detector
    REPLICAS: r1,r2,r3
  volumes: [/data]

services:
  api1: {<<: *server, command: [api]}
  api2: {<<: *server, command: [api]}
  r1: {<<: *server, command: [replica]}
  r2: {<<: *server, command: [replica]}
  r3: {<<: *server, command: [replica]}

x-lab:
  workload: lin-kv
  client: ../app/client register
  nodes: [api1, api2]
  set: {bug: none, scale: 10s}
