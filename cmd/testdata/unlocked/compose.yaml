services:
  db:
    x-lab-go: {package: ./server, race: "${race:-false}"}
x-lab:
  workload: counter
  client: ./client
  rate: 200
  consistency: strong
  set: {race: "false"}
