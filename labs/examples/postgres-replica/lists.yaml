# An override of compose.yaml, with transactions that read from the replica too: lab run compose.yaml lists.yaml
x-lab:
  workload: txn-list-append
  consistency: snapshot-isolation
  client: lists.py
  concurrency: 12
  rate: 500
  set:
    synchronous_commit: "on"
    commits: mixed # transactions that write an odd key do not wait for the replica; with "uniform", all of them wait
    reads: any # or primary
  # This list replaces the default, so it also omits the faults that only the simulator has.
  nemesis: [partition, power-loss, kill, pause, slow, loss] # not failover, because the client always writes to "primary"
