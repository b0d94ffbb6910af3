services:
  store:
    image: haproxy-standin
    command: python3 /server.py
    environment: {SYNC: "${sync:-true}"}
    volumes: [/data, "./server.py:/server.py:ro"]
    healthcheck: {test: "ss -ltn | grep -q :8000", interval: 1s}
  proxy:
    image: haproxy-standin
    # Debian's haproxy.cfg has the lines chroot, user and stats socket.
    command: [sh, -c, "mkdir -p /run/haproxy && exec haproxy -W -db -f /etc/haproxy/haproxy.cfg -f /store.cfg"]
    volumes: ["./store.cfg:/store.cfg:ro"]
    ulimits: {nofile: 4096}
    depends_on: {store: {condition: service_healthy}}
    healthcheck: {test: "ss -ltnp | grep -q ':80 .*haproxy'", interval: 1s}

x-lab:
  workload: set
  client: client.py
  rate: 20
  set: {sync: "true"} # or false: the store acknowledges an item before it is on disk
