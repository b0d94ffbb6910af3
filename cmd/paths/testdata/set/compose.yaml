services:
  store:
    x-lab-go: .
    environment:
      BUG: ${bug}
      UNREADABLE_AFTER_RESTART: ${unreadable_after_restart:-}
    volumes: [/data]

x-lab:
  workload: set
  client: ../client set
  set: {bug: none}
