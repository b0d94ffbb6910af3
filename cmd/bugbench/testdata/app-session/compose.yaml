x-server: &server
  x-lab-go: .
  environment:
    BUG: ${bug}
    SCALE: ${scale}

services:
  peer1: *server
  peer2: *server
  peer3: *server
  coordinator: {<<: *server, volumes: [/data]}
  store: {<<: *server, volumes: [/data]}

x-lab:
  workload: unique-ids
  client: ../client unique-ids
  nodes: [peer1, peer2, peer3]
  recover_within: ${recover_within:-30s} # must allow for the expiry of a session
  set: {bug: none, scale: 10s}
