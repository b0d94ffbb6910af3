services:
  db: {x-lab-go: ./manifest, command: "manifest -bug=${bug}", expose: [7000], volumes: ["db:/data"]}

volumes: {db: {}}

x-lab: {workload: set, client: ./client, rate: 30, options: {settle: 1s}, set: {bug: "false", batch: 1}}
