# lab run compose.yaml simulated.yaml --on sim
# A Go service has no test commands, so the service workload makes the load by itself.
services:
  primary: {x-lab-go: ./server}
  replica: {x-lab-go: ./server}
  workload:
    x-lab-go: ./workload
    environment: {LOAD: "true"}

x-lab:
  workload: antithesis
  spare: [workload]
  ignore: [build] # the Dockerfile adds only the test commands
