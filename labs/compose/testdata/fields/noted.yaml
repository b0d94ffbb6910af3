# The fields that the simulator does not apply. Each one that compared.yaml lacks must get a note.
services:
  s:
    image: server
    platform: linux/s390x
    group_add: [staff]
    domainname: example.com
    dns: [192.0.2.1]
    dns_opt: [rotate]
    dns_search: [example.com]
    read_only: true
    tty: true
    stdin_open: true
    cap_add: [NET_ADMIN]
    cap_drop: [CHOWN]
    security_opt: [no-new-privileges]
    sysctls: {net.core.somaxconn: 1}
    shm_size: 1m
    mem_reservation: 8m
    memswap_limit: 1g
    mem_swappiness: 1
    oom_score_adj: 1
    oom_kill_disable: true
    pids_limit: 10
    cpus: 1
    cpu_shares: 2
    cpu_quota: 1000
    cpu_period: 1000
    cpuset: "0"
    privileged: true
    devices: [{source: /dev/fuse, target: /dev/fuse, permissions: r}]
    pid: host
    ipc: private
    networks: {default: {gw_priority: 1}, outside: null}
    volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1m}}]
  deployed:
    image: server
    deploy:
      restart_policy: {delay: 1s, window: 1s}
      resources: {limits: {cpus: 1, pids: 10}, reservations: {cpus: 1, memory: 8m}}
networks:
  default:
    driver_opts: {com.docker.network.driver.mtu: 1400}
    enable_ipv4: false
    enable_ipv6: true
    ipam: {driver: other, config: [{subnet: 10.1.0.0/16, gateway: 10.1.0.1, ip_range: 10.1.1.0/24}]}
  outside: {external: true}
x-lab: {ignore: [networks.enable_ipv4]}
