x-redis: &redis
  image: ${REDIS_IMAGE:-redis:7}
  # Sentinel saves a server's role in the server's configuration file, so each server works on a copy in /data.
  command:
    - sh
    - -c
    - |
      [ -f redis.conf ] || { cat /etc/redis.conf; echo "$$ROLE"; } >redis.conf
      exec docker-entrypoint.sh redis-server redis.conf${backlog:+ --repl-backlog-size $backlog}${aof_size:+ --auto-aof-rewrite-min-size $aof_size}
  volumes: ["./redis.conf:/etc/redis.conf:ro"]

x-replica: &replica
  <<: *redis
  environment: {ROLE: replicaof redis1 6379}
  depends_on: [redis1]
  healthcheck:
    test: redis-cli info replication | grep -q master_link_status:up
    interval: 2s
    retries: 90

x-sentinel: &sentinel
  image: ${REDIS_IMAGE:-redis:7}
  # Sentinel saves its state in its configuration file, so each one works on a copy in /data.
  command: sh -c '[ -f sentinel.conf ] || cp /etc/sentinel.conf .; exec redis-sentinel sentinel.conf'
  volumes: ["./sentinel.conf:/etc/sentinel.conf:ro"]
  depends_on:
    redis2: {condition: service_healthy}
    redis3: {condition: service_healthy}

services:
  redis1: *redis
  redis2: *replica
  redis3: *replica
  sentinel1: *sentinel
  sentinel2: *sentinel
  sentinel3: *sentinel

x-lab:
  workload: set
  client: client.py
  rate: 50
  set:
    wait: "0" # the number of replicas that must have a write before it counts as acknowledged
    backlog: "" # an empty knob leaves Redis's default
    aof_size: ""
  knobs:
    backlog: {min: 16kb, max: 1024kb} # a replica that has missed more needs a full resynchronization
    aof_size: {min: 4kb, max: 65536kb} # Redis rewrites no smaller append-only file
  nodes: [redis1, redis2, redis3]
  roles:
    servers: [redis1, redis2, redis3]
    sentinels: [sentinel1, sentinel2, sentinel3]
  quorums: [sentinels]
  exits:
    servers: Bad file format reading the append only file # a power loss has torn the last write
  repairs:
    fix-aof: {on: servers, exec: "echo y | redis-check-aof --fix /data/appendonlydir/appendonly.aof.manifest"}
