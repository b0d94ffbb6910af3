services:
  db: {x-lab-go: ./server, command: "server -segment 1000 -format=${format}", expose: [7000], volumes: [/data]}
  other: {x-lab-go: ./server, command: server -segment 1000, expose: [7000], volumes: [/data]}

x-lab:
  workload: set
  client: ./client
  nodes: [db]
  rate: 20
  concurrency: 2
  spare: {node: ["${spared}"]}
  max_outage: 40s
  max_clock_offset: 48h
  options: {settle: 1s}
  set: {format: atomic, spared: other}
