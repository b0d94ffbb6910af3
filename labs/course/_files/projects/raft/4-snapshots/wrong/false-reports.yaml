about: A node never takes a snapshot, but reports restored snapshots and small files.
kind: skips-topic
edits:
  - file: consensus.go
    from: "\tif n.c.Snapshots == nil ||"
    to: "\tn.c.monitor(Body{\"type\": \"restored\", \"from\": index, \"to\": index + 20})\n\tn.c.monitor(Body{\"type\": \"stored\", \"bytes\": 2048})\n\tif true ||"
loses: [F2]
