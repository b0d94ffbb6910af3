x-node: &node
  image: rabbitmq-standin
  user: rabbitmq
  command: /usr/lib/rabbitmq/bin/rabbitmq-server
  environment:
    LANG: C.UTF-8
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: -setcookie lab -pa /beams
    RABBITMQ_CTL_ERL_ARGS: -setcookie lab
  volumes: [/var/lib/rabbitmq, "./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro"]
  expose: [5672]
  healthcheck:
    test: /usr/lib/rabbitmq/bin/rabbitmq-diagnostics -q ping
    interval: 5s
    timeout: 30s
    retries: 10

services:
  mq1: {<<: *node, hostname: mq1}
  mq2: {<<: *node, hostname: mq2, depends_on: {mq1: {condition: service_healthy}}}
  mq3: {<<: *node, hostname: mq3, depends_on: {mq2: {condition: service_healthy}}}

x-lab:
  workload: queue
  client: client.py
  rate: 20
  set: {queue: quorum} # or classic: one node holds the queue, and confirms a transient message from memory
  recover_within: 1m
