rules:
  reaches-all: {wrong: tells-once}
  reads-all: {wrong: shows-the-newest}
  no-duplicates: {wrong: keeps-twice}
  no-phantoms:
    about: A read also returns the number 0.
    edits: [{file: main.go, from: 'append([]int{}, messages...)', to: 'append([]int{0}, messages...)'}]
  durable: {wrong: memory-only}
correct:
  slow-gossip:
    about: Nodes gossip only every 8 s.
    edits: [{file: main.go, from: 200 * time.Millisecond, to: 8 * time.Second}]
