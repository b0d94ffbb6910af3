services:
  db:
    x-lab-go: ./server
    command: server -segment ${segment} -bug=${bug}
    environment:
      CACHE: ${cache}
    configs: [{source: db, target: /db.conf}]
    expose: [7000]
    volumes: ["db:/data"]

volumes: {db: {}}

configs:
  db: {content: "compression ${compression}"}

x-lab:
  workload: set
  client: ./client
  rate: 20
  concurrency: 2
  nemesis: [kill]
  options: {settle: 1s}
  set: {bug: "false", segment: 100000, cache: 64KiB, compression: none, batch: 1}
  knobs:
    segment: {min: 4, max: 100000}
    cache: {min: 4KiB, max: 1024KiB}
    compression: [none, snappy]
    batch: [1, 8] # only the client reads it
