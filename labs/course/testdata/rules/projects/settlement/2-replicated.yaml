rules:
  five-nodes:
    about: Two nodes count as a majority, also in a group of five.
    edits: [{file: consensus.go, from: "majority: len(members)/2 + 1,", to: "majority: 2,"}]
  every-node-serves:
    about: Only the leader serves payments.
    edits:
      - file: main.go
        from: "e, err := replica.Submit("
        to: "if !replica.Leading() {\nreturn nil, &Error{Unavailable, \"not the leader\"}\n}\ne, err := replica.Submit("
  concurrent-retry: {wrong: key-checked-early}
  one-journal:
    about: A node voids a payment in its own copy, without the log.
    edits:
      - file: main.go
        from: "e, err := replica.Submit("
        to: |-
          replica.View(func() {
            if _, known := ledger.latest[p.Key]; !known && overdraws(p.Legs[0], ledger.balances[p.Legs[0].Account]) {
              ledger.record(p, "voided")
            }
          })
          e, err := replica.Submit(
  no-gaps:
    about: An index is a position in the consensus log.
    edits:
      - {file: ledger.go, from: "type Ledger struct {", to: "type Ledger struct {\nposition int"}
      - {file: ledger.go, from: "Index: len(l.entries),", to: "Index: l.position,"}
      - {file: main.go, from: "if command.Pay == nil {", to: "defer func() { ledger.position++ }()\nif command.Pay == nil {"}
  durable:
    about: The Raft log is not synced.
    edits: [{file: node.go, from: "err := l.file.Sync();", to: "err := error(nil);"}]
  linearizable: {wrong: local-reads}
  cut-off-node:
    about: A node whose read times out answers from its own copy.
    edits:
      - {file: reads.go, from: "if _, err := replica.Submit(Command{}, wait); err != nil {\n\t\t\treturn nil, err\n\t\t}", to: "replica.Submit(Command{}, wait)"}
  available:
    about: An election starts only after 7 s.
    edits: [{file: consensus.go, from: "raftElection  = 6 ", to: "raftElection  = 70 "}]
  each-type:
    about: get_entries needs every node.
    edits:
      - file: main.go
        from: 'handleRead(c, replica, "get_entries", ledger.page)'
        to: |-
          Handle(c, "ping", func(string, struct{}) (Body, error) { return Body{"type": "ping_ok"}, nil })
          Handle(c, "get_entries", func(_ string, request GetEntries) (reply Body, err error) {
            for _, peer := range c.Groups[c.Group] {
              if _, err := c.Call(peer, Body{"type": "ping"}, wait/3); err != nil {
                return nil, &Error{Unavailable, peer + " does not answer"}
              }
            }
            if _, err := replica.Submit(Command{}, wait); err != nil {
              return nil, err
            }
            replica.View(func() { reply, err = ledger.page(request) })
            return reply, err
          })
  indefinite-error: {wrong: timeout-as-failure}
  only-unbalanced:
    about: A payment to a customer account from the bank gets error 12 if it exceeds 90.
    edits: [{file: ledger.go, from: "if sum != 0 {", to: 'if sum != 0 || p.Legs[0].Account == "A/@bank" && p.Legs[1].Amount > 90 {'}]
