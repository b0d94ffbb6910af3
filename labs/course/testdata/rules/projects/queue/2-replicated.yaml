rules:
  every-node:
    about: Node n3 serves no read.
    edits:
      - {file: main.go, from: "r Read) (Body, error) {", to: 'r Read) (Body, error) { if c.ID == "n3" { return nil, &Error{Unavailable, ""} }'}
  same-records:
    about: Node n3 stores a different value, so apply is not deterministic.
    edits: [{file: main.go, from: "if cmd.Send != nil {", to: 'if cmd.Send != nil { if c.ID == "n3" { cmd.Send.Value += " " }'}]
  fresh-reads: {wrong: local-reads}
  fresh-end:
    about: A node answers a read from its own state if that state has no record to return.
    edits:
      - file: main.go
        from: "r Read) (Body, error) {"
        to: |-
          r Read) (Body, error) {
          var reply Body
          replica.View(func() { reply = shards.Get(r.Shard).Read(r) })
          if reply["end"].(int) <= r.After { return reply, nil }
  concurrent-retry:
    about: The handler looks for a duplicate after a read through the log, and apply does not look again.
    edits:
      - {file: shard.go, from: "; stored {", to: "; stored && r.Number < s.highest[r.Producer] {"}
      - file: main.go
        from: "r Send) (Body, error) {"
        to: |-
          r Send) (Body, error) {
          if _, err := replica.Submit(Command{Read: &Read{Shard: r.Shard}}, wait); err != nil { return nil, err }
          var seq int
          replica.View(func() { seq = shards.Get(r.Shard).seqs[recordID{r.Producer, r.Number}] })
          if seq > 0 { return Body{"type": "send_ok", "seq": seq}, nil }
  survives-power-loss:
    about: No node waits for its disk.
    edits: [{file: node.go, from: "l.file.Sync()", to: "error(nil)"}]
  definite-error:
    about: A send that times out gets error 11.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Send: &r}, wait)"
        to: |-
          reply, err := replica.Submit(Command{Send: &r}, wait)
          if err != nil { return nil, &Error{Unavailable, ""} }
          return reply, nil
  majority-serves: {wrong: fixed-primary}
  short-outages:
    about: An election starts only after 6.5 s without a leader.
    edits: [{file: consensus.go, from: "raftElection  = 6 ", to: "raftElection  = 65 "}]
  every-node-recovers:
    about: After a command has timed out, node n3 serves no more reads.
    edits:
      - {file: main.go, from: "shards := Shards{}", to: "shards, broken := Shards{}, false"}
      - file: main.go
        from: "return replica.Submit(Command{Read: &r}, wait)"
        to: |-
          reply, err := replica.Submit(Command{Read: &r}, wait)
          replica.View(func() {
            if broken = broken || err != nil && c.ID == "n3"; broken { err = &Error{Timeout, ""} }
          })
          return reply, err
  final-requests:
    about: Node n3 does not serve a long read, although the other nodes do.
    edits:
      - file: main.go
        from: "r Read) (Body, error) {"
        to: 'r Read) (Body, error) { if c.ID == "n3" && r.Max > 50 { return nil, &Error{Timeout, ""} }'
