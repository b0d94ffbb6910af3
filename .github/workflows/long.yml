# Runs the long suites every night. The number of the run chooses three rotations, so every suite runs each night.
# Ten nights cover every case, even if the commit stays the same.
name: long

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-latest
    # The suites install Debian 12's packages, and need root for loop devices, namespaces and FUSE. The container has its own
    # Docker engine, because the tests mount their temporary folders into containers.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
      volumes:
        - /var/lib/docker
        - /dev:/dev
    steps:
      - uses: actions/checkout@v7
      - uses: actions/cache/restore@v6
        with:
          path: |
            /go/pkg/mod
            ~/.cache
          key: long-${{ github.run_id }}
          restore-keys: long-
      - name: Start Docker
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update
          apt-get install -y --no-install-recommends docker.io iptables default-jdk-headless rustc
          # The job's container has the runner's socket at the default path.
          umount /var/run/docker.sock
          # Docker can limit its containers only if the top control group has no processes and delegates its controllers.
          mkdir /sys/fs/cgroup/job
          for pid in $(cat /sys/fs/cgroup/cgroup.procs); do echo "$pid" >/sys/fs/cgroup/job/cgroup.procs || true; done
          for name in $(cat /sys/fs/cgroup/cgroup.controllers); do echo "+$name" >/sys/fs/cgroup/cgroup.subtree_control; done
          setsid dockerd >/var/log/dockerd.log 2>&1 &
          timeout 60 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'
      - run: |
          status=0
          for turn in 0 1 2; do
            .ci/long --rotation $((3 * GITHUB_RUN_NUMBER + turn)) || { status=1; cp -r .git/long-suites ".git/failed-$turn"; }
          done
          exit $status
        timeout-minutes: 240 # the first run fills the caches
      - if: always()
        uses: actions/cache/save@v6
        with:
          path: |
            /go/pkg/mod
            ~/.cache
          key: long-${{ github.run_id }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            .git/failed-*/*.log
            .git/long-suites/*.log
          include-hidden-files: true
