# lab run compose.yaml watch.yaml --on sim
x-lab:
  workload: watch
  consistency: complete
  options: {retries: false} # etcd's library never repeats a write that it has sent, so each write has one revision
  client: ./3.7.5/client watch
