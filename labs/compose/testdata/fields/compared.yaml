# The fields that behave alike on both runtimes. Each line that a service prints with "see" must be in seen.txt.
x-base: &base
  image: ${image}
  entrypoint: [sh, -c, '. /folder/see.sh; "$$0"']

services:
  job:
    <<: *base
    command: [job]
    volumes: ["./folder:/folder:ro", "handed:/out"]
  process:
    <<: *base
    command: [process]
    pull_policy: never
    profiles: [compared]
    user: nobody:123
    working_dir: /tmp
    environment: {PLAIN: one, UNSET: null}
    env_file: [{path: variables.env, required: true, format: raw}]
    init: true
    mem_limit: 64m
    ulimits: {nofile: {soft: 200, hard: 300}}
    post_start:
      - {command: [sh, -c, 'echo $$(id -u) $$PWD $$A > /tmp/hook'], user: root, working_dir: /bin, environment: {A: b}}
    healthcheck: &done
      {test: test -e /tmp/done, interval: 200ms, timeout: 20s, retries: 100, start_period: 1s, start_interval: 200ms}
    volumes: ["./folder:/folder:ro"]
  mounts:
    <<: *base
    command: [mounts]
    healthcheck: *done
    depends_on:
      job: {condition: service_completed_successfully, required: true}
    volumes:
      - ./folder:/folder:ro
      - handed:/in
      - twice:/data
      - twice:/deep/backup
      - twice:/copy:ro
      - twice:/data/inner
      - seeded:/absent
      - seeded:/seed
      - ./variables.env:/one
      - ./variables.env:/two
      - {type: volume, source: bare, target: /skipped, volume: {nocopy: true}}
      - {type: bind, source: ./absent, target: /hidden, bind: {create_host_path: true}}
      - {type: bind, source: ./folder/text, target: /fixed, read_only: true}
      - {type: tmpfs, target: /long, tmpfs: {mode: 0710}}
      - bound:/bound
    tmpfs: [/usual, "/owned:mode=2750,uid=12,gid=34", "/runs:exec", "/frozen:ro"]
    configs:
      - plain
      - {source: script, target: /start, mode: 0555}
      - {source: variable, target: /etc/variable, mode: 0660, uid: "7", gid: "8"}
      - file
    secrets:
      - file
      - {source: variable, target: key, mode: 0400, uid: "65534", gid: "9"}
  restarted:
    <<: *base
    command: [restarted]
    healthcheck: *done
    restart: on-failure
    volumes: ["./folder:/folder:ro"]
    tmpfs: ["/volatile:uid=5"]
  limited:
    <<: *base
    command: [limited]
    healthcheck: *done
    deploy:
      resources: {limits: {memory: 48m}}
      restart_policy: {condition: on-failure, max_attempts: 2}
    volumes: ["./folder:/folder:ro"]
  names:
    <<: *base
    command: [names]
    healthcheck: *done
    hostname: own
    links: ["fixed:linked"]
    extra_hosts: ["extra:192.0.2.7"]
    depends_on: [pair, scaled]
    volumes: ["./folder:/folder:ro"]
  fixed:
    image: ${image}
    command: &server [nc, -ll, -p, "7000", -e, echo, hello]
    container_name: named
    healthcheck: {disable: true}
    ports: [{target: 7000, protocol: tcp}]
    expose: [7000]
    networks: {default: {ipv4_address: 10.231.77.100, aliases: [alias]}}
  pair: {image: "${image}", command: *server, deploy: {replicas: 2}}
  scaled: {image: "${image}", command: *server, scale: 2, network_mode: bridge}

networks:
  default: {ipam: {config: [{subnet: 10.231.77.0/24}]}}
volumes:
  handed:
  twice:
  seeded:
  bare:
  bound: {driver: local, driver_opts: {type: none, o: bind, device: ./folder}}
configs:
  plain: {content: inline}
  script: {content: "#!/bin/sh\necho started\n"}
  variable: {environment: value}
  file: {file: ./folder/text}
secrets:
  variable: {environment: value}
  file: {file: ./folder/text}

x-lab:
  {workload: unique-ids, client: client.sh, concurrency: 1, profiles: [compared], set: {value: hidden}, ignore: [shared-folders]}
