rules:
  acknowledges-after-handover:
    about: A node acknowledges a move after the seal, and hands the range over in the background.
    edits:
      - file: move.go
        from: '_, err = s.Run(m.To, Command{Kind: "adopt", Move: m, Store: sealed.Store}, wait)'
        to: 'time.AfterFunc(300*time.Millisecond, func() { s.Run(m.To, Command{Kind: "adopt", Move: m, Store: sealed.Store}, wait) })'
  new-owner-serves: {wrong: never-moves}
  lists-move:
    about: A move transfers the sessions of range M, but not its lists.
    edits: [{file: move.go, from: "m.group, c.Store", to: "m.group, &Store{m.store.Lists, c.Store.Sessions}"}]
  sessions-move: {wrong: sessions-stay-behind}
  one-owner:
    about: A group executes a transaction on range M after the seal.
    edits: [{file: move.go, from: "if m.owner != m.group {", to: "if false {"}]
  definite-errors:
    about: A transaction on range M gets error 11 after a timeout.
    edits:
      - file: move.go
        from: "if err != nil || !outcome.Elsewhere {"
        to: "if err != nil { return outcome, &Error{Unavailable, \"range M is moving\"} }\nif !outcome.Elsewhere {"
  resend-finishes-move:
    about: A repeated seal does not return the contents, so a resend cannot finish an interrupted move.
    edits: [{file: move.go, from: "c.Move.Epoch >= m.epoch", to: "c.Move.Epoch > m.epoch"}]
  old-move-changes-nothing: {wrong: ignores-epoch}
  acknowledges-old-move:
    about: A move to an earlier epoch gets an error.
    edits: [{file: move.go, from: "\treturn err\n", to: "if err == nil && sealed.Store == nil { return &Error{Timeout, \"old epoch\"} }\nreturn err\n"}]
  acknowledges-moves:
    about: The nodes perform the second move, but never acknowledge it.
    edits: [{file: move.go, from: "\treturn err\n", to: "if m.Epoch > 2 { return &Error{Timeout, \"in progress\"} }\nreturn err\n"}]
  local-during-cut:
    about: A node stops serving as soon as the other region does not reply to its heartbeat.
    edits:
      - {file: main.go, from: "package main", to: "package main\nimport (\"sync/atomic\"; \"time\")"}
      - file: main.go
        from: "route := func(t Txn) (Outcome, error) {"
        to: |-
          var cutOff atomic.Bool
          Handle(c, "ping", func(string, Body) (Body, error) { return Body{"type": "pong"}, nil })
          go func() {
            for range time.Tick(time.Second) {
              _, err := Ask[Body](c, otherGroup(c.Group), Body{"type": "ping"}, wait)
              cutOff.Store(err != nil)
            }
          }()
          route := func(t Txn) (Outcome, error) {
            if cutOff.Load() { return Outcome{}, &Error{Timeout, "the regions are cut off"} }
  local-is-fast:
    about: A node waits up to 100 ms for the other region before it executes a transaction.
    edits:
      - file: main.go
        from: "outcome, err := route(t)"
        to: |-
          Ask[Body](c, otherGroup(c.Group), Body{"type": "command", "command": Command{Kind: "forget"}}, wait/8)
          outcome, err := route(t)
correct:
  moves-in-background:
    about: A node replies to a new move with error 0, performs it in the background, and acknowledges only a resend.
    edits:
      - file: main.go
        from: 'return Body{"type": "move_range_ok"}, s.Move(m)'
        to: |-
          var known int
          s.replica.View(func() { known = movable.epoch })
          if known < m.Epoch {
            go s.Move(m)
            return nil, &Error{Timeout, "the move has started"}
          }
          return Body{"type": "move_range_ok"}, s.Move(m)
