# Nodes lose power during an fsync, while duplicates of the message that caused it arrive.
format: 1
faults:
  - {kind: duplicate, nodes: [n1, n2, n3], at: 0s, for: 4010ms, assume: leader=n1,
     quality: {duplicate_per_mille: 500, late_per_mille: 100, late_within: 3s}}
{{- if .Go}}
  - {kind: starve, nodes: [n1, n2, n3], at: 0s, for: 4010ms, starvation: {steps: 8, delay: 50us}}
{{- end}}
  # A follower falls behind. It crashes while it saves the leader's snapshot, or just afterwards.
  - {kind: partition, links: [n1>n2], at: 0s, for: 350ms, assume: same}
  - {kind: power-loss, nodes: [n2], at: 400ms, for: 10ms, assume: same, when: [fsync at target or 300ms, 150us]}
  - {kind: partition, links: [n1>n3], at: 600ms, for: 350ms, assume: same}
  - {kind: power-loss, nodes: [n3], at: 1s, for: 10ms, assume: same, when: [2 fsyncs at target or 300ms, 150us]}
  - {kind: partition, links: [n1>n2], at: 1200ms, for: 350ms, assume: same}
  - {kind: power-loss, nodes: [n2], at: 1600ms, for: 10ms, assume: same, when: [3 fsyncs at target or 300ms, 150us]}
  # The followers save entries.
  - {kind: power-loss, nodes: [n2, n3], at: 1700ms, for: 10ms, assume: same, when: [200ms, fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 1800ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  - {kind: power-loss, nodes: [n2, n3], at: 1900ms, for: 10ms, assume: same, when: [150ms, fsync at target or 200ms, 150us]}
  # All nodes crash, and again while a node saves its vote.
  - {kind: power-loss, nodes: [n1, n2, n3], at: 3s, for: 10ms, when: [150ms, 8 acks or 500ms, fsync or 100ms, 150us]}
  - {kind: power-loss, nodes: [n1, n2, n3], at: 4s, for: 10ms, when: [candidate or 1100ms, fsync or 50ms, 150us]}
