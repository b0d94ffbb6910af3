# lab run compose.yaml queue.yaml --on sim
# A stream with work-queue retention deletes each message when a worker acknowledges it.
x-lab:
  workload: queue
  consistency: exactly-once # JetStream promises that for messages with an ID and a confirmed acknowledgement
  client: ./2.15.3/queue
