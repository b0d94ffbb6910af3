services:
  db:
    x-lab-go: ./server
    environment: {BUG: "${bug:-none}"}
    volumes: ["db:/data"]
volumes: {db: {}}
x-lab: {workload: lin-kv, client: ./client}
