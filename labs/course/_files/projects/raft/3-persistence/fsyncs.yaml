# Nodes lose power during an fsync, while duplicates of the message that caused it arrive.
# There are no late duplicates, because they would bring entries back to nodes that save nothing.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 3010ms, assume: leader=n1, quality: {duplicate_per_mille: 500}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 3010ms, starvation: {steps: 8, delay: 50us}}
{{- end}}
  # The followers save entries.
  - {kind: power-loss, nodes: [n2, n3], at: 100ms, for: 10ms, assume: same, when: [fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 200ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 300ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 400ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 500ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  # A node saves its vote.
  - {kind: partition, nodes: [n1], at: 600ms, for: 400ms, assume: same, until: [ack or 1200ms]}
  - {kind: power-loss, nodes: [n2, n3], at: 700ms, for: 10ms, assume: same, when: [candidate or 1s, fsync at target or 50ms, 150us]}
  # The old leader saves a new term, and replaces entries.
  - {kind: power-loss, nodes: [n1], at: 1100ms, for: 10ms, assume: same, when: [2 fsyncs at target or 300ms, 150us]}
  - {kind: power-loss, nodes: [n1, n2, n3], at: 2s, for: 10ms, when: [300ms, fsync or 100ms, 150us]}
  - {kind: power-loss, nodes: [n1, n2, n3], at: 3s, for: 10ms, when: [2 acks or 1200ms, fsync or 100ms, 150us]}
