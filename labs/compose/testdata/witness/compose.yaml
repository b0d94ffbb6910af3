x-node: &node {x-lab-go: ./server, expose: [7000], volumes: [/data]}

services: {a1: *node, a2: *node, b1: *node, b2: *node, d1: *node}

x-lab: {workload: set, client: ./client, concurrency: 26}
