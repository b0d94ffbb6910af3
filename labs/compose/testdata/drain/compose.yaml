services:
  api:
    x-lab-go: ./server
    environment: {WORK: "${work}", LINGER: "${linger}", DRAIN: "${drain}"}
    volumes: ["data:/data"]
    restart: always
    stop_grace_period: ${grace}
  bystander: {x-lab-go: ./server}
volumes: {data: {}}

x-lab:
  workload: set
  client: ./client
  rate: 10
  timeout: 25s
  nodes: [api]
  drains: [api]
  set: {work: 300ms, linger: 0s, drain: 30s, grace: 10s}
