# The node executes every request, but 20% of its replies are lost.
format: 1
faults:
  - {kind: lost-reply, form: all, at: 0s, for: 9s, nodes: [n1], quality: {loss_per_mille: 200}}
