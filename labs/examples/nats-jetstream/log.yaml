# lab run compose.yaml log.yaml --on sim
# Every read must be a prefix of one sequence, so replicas that diverge violate C1.
x-lab:
  workload: log
  consistency: exactly-once # JetStream stores only one message with each ID
