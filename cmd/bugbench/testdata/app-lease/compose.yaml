x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale}

services:
  api1: *server
  api2: *server
  lock1: {<<: *server, volumes: [/data]}
  lock2: {<<: *server, volumes: [/data]}
  lock3: {<<: *server, volumes: [/data]}
  store: {<<: *server, volumes: [/data]}

x-lab:
  workload: unique-ids
  client: ../client sequence
  nodes: [api1, api2]
  recover_within: ${recover_within:-30s} # must allow for the expiry of a lease
  set: {bug: none, scale: 10s}
