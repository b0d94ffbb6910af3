rules:
  total: {wrong: loses-updates}
  in-range:
    about: A node returns a placeholder until it has heard from all peers.
    edits:
      - file: main.go
        from: sum := mine.plus - mine.minus
        to: |-
          sum := mine.plus - mine.minus
          if len(shares) < len(n.Peers) {
            sum = -1000
          }
  durable: {wrong: memory-only}
  agree: {wrong: dies-between-writes}
correct:
  slow-gossip:
    about: Nodes gossip only every 8 s.
    edits: [{file: main.go, from: 200 * time.Millisecond, to: 8 * time.Second}]
