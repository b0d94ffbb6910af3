services:
  db: {image: "${image}", command: /server, environment: {BUG: "${bug}"}, expose: [7000], volumes: ["db:/data"]}

volumes: {db: {}}

x-lab: {workload: set, client: ./client, rate: 30, options: {settle: 1s}, set: {bug: "false", image: "", batch: 1}}
