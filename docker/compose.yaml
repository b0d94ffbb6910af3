# Starts the nine nodes of multi-master without lab run, so that you can explore them. From the repository root:
#
#   make linux-$(go env GOARCH)
#   export LAB_PROGRAM=lab-linux-$(go env GOARCH)
#   docker-compose -f docker/compose.yaml up --build --detach
#
# Node a1 listens on 127.0.0.1:7001, and the other nodes on ports 7002 to 7009. Each node has a sidecar container that
# owns its network. The sidecars listen on ports 7101 to 7109.
# To remove the cluster and its data, run the same command with "down --volumes" in place of "up ...".
# lab run refuses this file because of its sidecars; use multi-master/compose.yaml for that.
version: "2.4"

x-holder: &holder
  image: faultlab/node
  build:
    context: ..
    dockerfile: docker/Dockerfile
    args: [LAB_PROGRAM]
  command: [node-net]
  cap_drop: [ALL]
  cap_add: [NET_ADMIN]
  read_only: true

x-node: &node
  image: faultlab/node
  command: [node, multi-master, --listen, ":7000", --data, /data]
  cap_drop: [ALL]
  read_only: true

services:
  a1-net:
    <<: *holder
    networks: {default: {aliases: [a1]}}
    ports: ["127.0.0.1:7001:7000", "127.0.0.1:7101:7010"]
    volumes: ["a1:/data"]
  a1:
    <<: *node
    network_mode: "service:a1-net"
    volumes: ["a1:/data"]
  a2-net:
    <<: *holder
    networks: {default: {aliases: [a2]}}
    ports: ["127.0.0.1:7002:7000", "127.0.0.1:7102:7010"]
    volumes: ["a2:/data"]
  a2:
    <<: *node
    network_mode: "service:a2-net"
    volumes: ["a2:/data"]
  a3-net:
    <<: *holder
    networks: {default: {aliases: [a3]}}
    ports: ["127.0.0.1:7003:7000", "127.0.0.1:7103:7010"]
    volumes: ["a3:/data"]
  a3:
    <<: *node
    network_mode: "service:a3-net"
    volumes: ["a3:/data"]
  b1-net:
    <<: *holder
    networks: {default: {aliases: [b1]}}
    ports: ["127.0.0.1:7004:7000", "127.0.0.1:7104:7010"]
    volumes: ["b1:/data"]
  b1:
    <<: *node
    network_mode: "service:b1-net"
    volumes: ["b1:/data"]
  b2-net:
    <<: *holder
    networks: {default: {aliases: [b2]}}
    ports: ["127.0.0.1:7005:7000", "127.0.0.1:7105:7010"]
    volumes: ["b2:/data"]
  b2:
    <<: *node
    network_mode: "service:b2-net"
    volumes: ["b2:/data"]
  b3-net:
    <<: *holder
    networks: {default: {aliases: [b3]}}
    ports: ["127.0.0.1:7006:7000", "127.0.0.1:7106:7010"]
    volumes: ["b3:/data"]
  b3:
    <<: *node
    network_mode: "service:b3-net"
    volumes: ["b3:/data"]
  c1-net:
    <<: *holder
    networks: {default: {aliases: [c1]}}
    ports: ["127.0.0.1:7007:7000", "127.0.0.1:7107:7010"]
    volumes: ["c1:/data"]
  c1:
    <<: *node
    network_mode: "service:c1-net"
    volumes: ["c1:/data"]
  c2-net:
    <<: *holder
    networks: {default: {aliases: [c2]}}
    ports: ["127.0.0.1:7008:7000", "127.0.0.1:7108:7010"]
    volumes: ["c2:/data"]
  c2:
    <<: *node
    network_mode: "service:c2-net"
    volumes: ["c2:/data"]
  c3-net:
    <<: *holder
    networks: {default: {aliases: [c3]}}
    ports: ["127.0.0.1:7009:7000", "127.0.0.1:7109:7010"]
    volumes: ["c3:/data"]
  c3:
    <<: *node
    network_mode: "service:c3-net"
    volumes: ["c3:/data"]

  # Sends each node its init message, with its id and the addresses of its peers, and exits.
  init:
    image: faultlab/node
    command: [node-init, multi-master, "a1=a1:7000", "a2=a2:7000", "a3=a3:7000", "b1=b1:7000", "b2=b2:7000", "b3=b3:7000", "c1=c1:7000", "c2=c2:7000", "c3=c3:7000"]
    depends_on: [a1, a2, a3, b1, b2, b3, c1, c2, c3]

volumes: {a1: {}, a2: {}, a3: {}, b1: {}, b2: {}, b3: {}, c1: {}, c2: {}, c3: {}}
