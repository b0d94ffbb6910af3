rules:
  starts-empty:
    about: One list starts with an element.
    edits: [{file: store.go, from: "Lists: map[string][]int64{}", to: 'Lists: map[string][]int64{"A/1": {999999}}'}]
  step-effects:
    about: An append adds its value to the front of the list.
    edits: [{file: store.go, from: "append(s.Lists[op.Key], op.Value)", to: "slices.Insert(s.Lists[op.Key], 0, op.Value)"}]
  step-results:
    about: The result of an append step has a list.
    edits: [{file: store.go, from: 'case "append":', to: "case \"append\":\nresults[i].List = []int64{op.Value}"}]
  sees-earlier-steps:
    about: A read misses the appends of its own transaction.
    edits: [{file: store.go, from: "slices.Concat(s.Lists[op.Key], own[op.Key])", to: "slices.Clone(s.Lists[op.Key])"}]
  ignores-later-steps:
    about: The reads are evaluated after all appends.
    edits:
      - file: store.go
        from: "return Answer{Results: results}"
        to: |-
          for i, op := range ops {
            if op.F == "r" { results[i].List = slices.Concat(s.Lists[op.Key], own[op.Key]) }
          }
          return Answer{Results: results}
  commits:
    about: An expect step fails whenever its transaction has appended to the key.
    edits: [{file: store.go, from: "n != op.Length", to: "n != op.Length || len(own[op.Key]) > 0"}]
  one-result-per-step:
    about: A reply has one result too many.
    edits: [{file: store.go, from: '"results": a.Results', to: '"results": append(a.Results, Result{})'}]
  aborts:
    about: An expect step accepts a list that is too short.
    edits: [{file: store.go, from: "n != op.Length", to: "n > op.Length"}]
  reports-abort:
    about: A failed expect step gets error 30.
    edits:
      - {file: store.go, from: 'Body{"type": "txn_aborted", "reason": a.Aborted}, nil', to: "nil, &Error{TxnConflict, a.Aborted}"}
  rolls-back: {wrong: no-rollback}
  every-expect:
    about: Only the first expect step of a transaction is evaluated.
    edits:
      - file: store.go
        from: 'case "expect":'
        to: |-
          case "expect":
            if slices.ContainsFunc(ops[:i], func(op Op) bool { return op.F == "expect" }) { continue }
  large-values:
    about: The lists hold 32-bit integers.
    edits: [{file: store.go, from: "append(s.Lists[op.Key], op.Value)", to: "append(s.Lists[op.Key], int64(int32(op.Value)))"}]
  one-at-a-time:
    about: A read-only transaction releases the lock between its steps.
    edits:
      - &time {file: main.go, from: 'import "sync"', to: 'import ("sync"; "time")'}
      - file: main.go
        from: "if t.Appends() {"
        to: |-
          if !t.Appends() {
            var all Answer
            for _, op := range t.Ops {
              all.Results = append(all.Results, store.Try([]Op{op}).Results...)
              mu.Unlock()
              time.Sleep(20 * time.Millisecond)
              mu.Lock()
            }
            return all.Reply()
          } else {
  real-time-order:
    about: Read-only transactions use a copy of the store, which only the first of a session refreshes.
    edits:
      - {file: main.go, from: "var mu", to: "cached := NewStore()\nvar mu"}
      - file: main.go
        from: "if t.Appends() {"
        to: |-
          if t.Number == 1 { cached = Decode[*Store](store) }
          if !t.Appends() { return cached.Try(t.Ops).Reply() } else {
  any-sender:
    about: Each client has its own table of sessions.
    edits: [{file: main.go, from: "func(_ string, t Txn) (Body, error) {", to: "func(from string, t Txn) (Body, error) {\nt.Session += from"}]
  higher-number:
    about: The node refuses a number that follows a gap.
    edits:
      - file: store.go
        from: "if t.Number < latest.Number {"
        to: |-
          if t.Number > latest.Number+1 { return Answer{Refusal: &Error{Unavailable, "a number is missing"}}, true }
          if t.Number < latest.Number {
  equal-number:
    about: The latest transaction of a session is executed again.
    edits: [{file: store.go, from: "t.Number == latest.Number", to: "false"}]
  same-lists:
    about: A resend reads the lists again.
    edits:
      - file: store.go
        from: "s.Recall(t); known {"
        to: "s.Recall(t); known {\nif again := s.Try(t.Ops); answer.Committed() && again.Committed() { return again }"
  stays-aborted:
    about: Aborts are not remembered.
    edits: [{file: store.go, from: "\ts.Remember(t, answer)", to: "if answer.Committed() { s.Remember(t, answer) }"}]
  lower-number:
    about: A lower number is executed again.
    edits: [{file: store.go, from: "if t.Number < latest.Number {", to: "if false {"}]
  answers-lower-number:
    about: A lower number gets error 0.
    edits: [{file: store.go, from: "&Error{Precondition,", to: "&Error{Timeout,"}]
  error-22:
    about: A resend of the latest number gets error 22.
    edits: [{file: store.go, from: "t.Number < latest.Number", to: "t.Number <= latest.Number"}]
  sessions-never-expire:
    about: The table of sessions is cleared when it is full.
    edits: [{file: store.go, from: "\ts.Remember(t, answer)", to: "if len(s.Sessions) > 60 { clear(s.Sessions) }\ns.Remember(t, answer)"}]
  keeps-answered: {wrong: never-syncs}
  keeps-read:
    about: Writes wait for a group commit, but reads return appends that are not yet in the file.
    edits:
      - *time
      - {file: main.go, from: "var mu", to: "var unsaved []Body\nvar mu"}
      - file: main.go
        from: "file.Append(Decode[Body](t))"
        to: |-
          unsaved = append(unsaved, Decode[Body](t))
          defer func() {
            mu.Unlock()
            time.Sleep(100 * time.Millisecond)
            mu.Lock()
            file.Append(unsaved...)
            unsaved = nil
          }()
  keeps-sessions: {wrong: sessions-in-memory}
  keeps-answers:
    about: After a restart, the node has the numbers of the sessions, but replies to their resends with error 0.
    edits:
      - file: main.go
        from: "var mu"
        to: |-
          for name, s := range store.Sessions {
            store.Sessions[name] = Session{s.Number, Answer{Refusal: &Error{Timeout, "the answer is lost"}}}
          }
          var mu
  atomic-in-crash:
    about: The node logs a transaction step by step, and replays the steps that reached the file.
    edits:
      - *time
      - file: main.go
        from: "for _, record := range records {"
        to: |-
          for i, record := range records {
            if i+1 < len(records) && len(Decode[Txn](records[i+1]).Ops) > 1 { continue }
      - file: main.go
        from: "file.Append(Decode[Body](t))"
        to: |-
          for i := range t.Ops {
            file.Append(Decode[Body](Txn{t.Session, t.Number, t.Ops[:i+1]}))
            time.Sleep(5 * time.Millisecond)
          }
  definite-errors:
    about: The node replies to a few transactions with error 11 after it has executed them.
    edits:
      - file: main.go
        from: "return store.Execute(t).Reply()"
        to: |-
          answer := store.Execute(t)
          if t.Ops[0].Value%20 == 1 { return nil, &Error{Unavailable, "busy"} }
          return answer.Reply()
  abort-needs-expect:
    about: The node sheds load with txn_aborted.
    edits: [{file: store.go, from: 'case "append":', to: "case \"append\":\nif op.Value%50 == 0 { return Answer{Aborted: \"busy\"} }"}]
  syncs-folder:
    about: The folder of the log is never synced.
    edits: [{file: node.go, from: "err = syncFolderOf(name)", to: ""}]
  final-requests:
    about: After a restart, the node replies to every transaction on one old key with error 0.
    edits:
      - file: main.go
        from: "if t.Appends() {"
        to: |-
          if len(records) > 0 && t.Ops[0].Key == "A/1" { return nil, &Error{Timeout, "the list is lost"} }
          if t.Appends() {
correct:
  sheds-load:
    about: The node remembers every answer, never uses error 22, and refuses one request in 25 at random.
    edits:
      - {file: store.go, from: "latest := s.Sessions[t.Session]", to: 'latest := s.Sessions[fmt.Sprint(t.Session, "#", t.Number)]'}
      - {file: store.go, from: "s.Sessions[t.Session] = ", to: 's.Sessions[fmt.Sprint(t.Session, "#", t.Number)] = '}
      - {file: main.go, from: 'import "sync"', to: 'import ("math/rand"; "sync")'}
      - {file: main.go, from: "mu.Lock()", to: "if rand.Intn(25) == 0 { return nil, &Error{Timeout, \"busy\"} }\nmu.Lock()"}
