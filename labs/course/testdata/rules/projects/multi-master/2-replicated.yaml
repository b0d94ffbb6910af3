rules:
  five-nodes:
    about: Two nodes are always a majority.
    edits: [{file: consensus.go, from: "len(members)/2 + 1", to: "2"}]
  every-node-serves:
    about: n3 refuses all requests of clients.
    edits: [{file: main.go, from: "// Reads go", to: "if c.ID == \"n3\" { return nil, &Error{Unavailable, \"ask n1\"} }\n// Reads go"}]
  one-history: {wrong: local-reads}
  majority-serves: {wrong: no-replication}
  takeover-time:
    about: An election starts only after 6 s.
    edits: [{file: consensus.go, from: "raftElection  = 6 ", to: "raftElection = 60"}]
  minority-never-guesses:
    about: A node that reaches no majority answers a read from its own state.
    edits:
      - file: main.go
        from: "if err != nil {"
        to: |-
          if err != nil && !t.Appends() {
            replica.View(func() { answer = store.Try(t.Ops) })
          } else if err != nil {
  survives-power-loss:
    about: The nodes never sync their logs.
    edits: [{file: node.go, from: "err := l.file.Sync()", to: "err := error(nil)"}]
  resend-to-any-node:
    about: A node recognizes only the resends of its own requests.
    edits: [{file: main.go, from: "// Reads go", to: "t.Session += c.ID\n// Reads go"}]
  concurrent-resend:
    about: The handler checks the session after a read of the log, and apply does not check it.
    edits:
      - {file: store.go, from: "s.Recall(t); known {", to: "s.Recall(t); known && false {"}
      - file: main.go
        from: "// Reads go"
        to: |-
          if t.Appends() {
            if _, err := replica.Submit(Txn{}, wait); err != nil { return nil, err }
            var first Answer
            var known bool
            replica.View(func() { first, known = store.Recall(t) })
            if known { return first.Reply() }
          }
          // Reads go
  timeout-is-indefinite: {wrong: timeout-as-failure}
correct:
  sheds-load:
    about: The nodes remember every answer, never use error 22, and refuse one request in 25 at random.
    edits:
      - {file: store.go, from: "latest := s.Sessions[t.Session]", to: 'latest := s.Sessions[fmt.Sprint(t.Session, "#", t.Number)]'}
      - {file: store.go, from: "s.Sessions[t.Session] = ", to: 's.Sessions[fmt.Sprint(t.Session, "#", t.Number)] = '}
      - {file: main.go, from: 'import "time"', to: 'import ("math/rand"; "time")'}
      - {file: main.go, from: "// Reads go", to: "if rand.Intn(25) == 0 { return nil, &Error{Timeout, \"busy\"} }\n// Reads go"}
