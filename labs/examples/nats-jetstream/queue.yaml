# lab run compose.yaml queue.yaml --on sim
# A stream with work-queue retention deletes each message when a worker acknowledges it.
x-lab:
  workload: queue
  consistency: at-least-once # JetStream delivers a message again if its acknowledgement is missing after 30 s
  client: ./2.15.3/queue
