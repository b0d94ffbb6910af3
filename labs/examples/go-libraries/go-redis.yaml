services:
  redis:
    image: ${VALKEY_IMAGE:-valkey-standin}
    command: valkey-server --dir /data --protected-mode no --appendonly yes --appendfsync always
    volumes: [/data]
  app:
    x-lab-go: {package: libraries/go-redis, dir: "${release}"}
    environment: {TIMEOUT_MS: "${timeout_ms}", POOL_SIZE: "${pool_size}"}

x-lab:
  workload: lin-kv
  consistency: linearizable
  client: ./current/client
  nodes: [app]
  timeout: 15s # go-redis makes four attempts
  set: {release: current, timeout_ms: 3000, pool_size: 10} # the library's defaults for one CPU
  knobs:
    timeout_ms: {min: 100, max: 3000}
    pool_size: {min: 1, max: 10}
  exits:
    redis: Bad file format reading the append only file # a power loss has torn the last write
  repairs:
    fix-aof: {on: redis, exec: "echo y | valkey-check-aof --fix /data/appendonlydir/appendonly.aof.manifest"}
