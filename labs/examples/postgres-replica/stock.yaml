# An override of compose.yaml, with operations and a model of your own: lab run compose.yaml stock.yaml
x-lab:
  workload: stock.star
  consistency: linearizable
  client: stock.py
  nodes: [primary]
  rate: 200
  set: {isolation: serializable}
  # This list replaces the default, so it also omits the faults that only the simulator has.
  nemesis: [partition, power-loss, kill, pause, slow, loss] # not failover, because the client uses only "primary"
