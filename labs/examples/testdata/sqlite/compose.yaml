services:
  db:
    x-lab-go: false
    build:
      context: .
      dockerfile_inline: |
        FROM scratch
        COPY server /
        CMD ["/server"]
    environment:
      SYNCHRONOUS: ${synchronous:-FULL}
    volumes: ["db:/data"]

volumes: {db: {}}

x-lab:
  workload: set
  client: client.py
  rate: 30
  set: {synchronous: FULL} # or NORMAL: SQLite does not sync its log at a commit
