rules:
  any-node-routes:
    about: A node refuses the transactions on the other range.
    edits: [{file: main.go, from: "// Ask may", to: "return Answer{}, &Error{Unavailable, \"wrong group\"}\n// Ask may"}]
  independent-ranges: {wrong: one-group}
  tries-other-members: {wrong: first-member-only}
  no-blocking:
    about: A node handles one request of a client at a time.
    edits:
      - {file: main.go, from: "route := func(t Txn) (Answer, error) {", to: "turn := make(chan bool, 1)\nroute := func(t Txn) (Answer, error) {"}
      - {file: main.go, from: "group := t.Ranges()[0]", to: "turn <- true\ndefer func() { <-turn }()\ngroup := t.Ranges()[0]"}
  forwarding-is-indefinite:
    about: A node replies with error 11 if the other group does not reply in time.
    edits:
      - file: main.go
        from: "return nil, err\n"
        to: "if t.Ranges()[0] != c.Group { err = &Error{Unavailable, \"no reply\"} }\nreturn nil, err\n"
correct:
  remembers-every-answer:
    about: The groups remember every answer, and execute a lower number that they have never executed.
    edits:
      - {file: store.go, from: "latest := s.Sessions[t.Session]", to: 'latest := s.Sessions[fmt.Sprint(t.Session, "#", t.Number)]'}
      - {file: store.go, from: "s.Sessions[t.Session] = ", to: 's.Sessions[fmt.Sprint(t.Session, "#", t.Number)] = '}
