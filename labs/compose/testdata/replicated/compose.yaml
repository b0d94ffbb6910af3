x-node: &node
  x-lab-go: ./server
  command: server -peers n1,n2,n3 -fsync=${fsync:-true}
  expose: [7000]

services:
  n1: {<<: *node, volumes: ["n1:/data"]}
  n2: {<<: *node, volumes: ["n2:/data"]}
  n3: {<<: *node, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

x-lab:
  workload: set
  client: ./client
  rate: 20
  every_node: false # the server never repairs an add that reached only some nodes
  options: {settle: 2s}
