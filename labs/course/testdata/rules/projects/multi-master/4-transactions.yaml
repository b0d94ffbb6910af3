rules:
  appends-across: {wrong: refuses-across}
  reads-across:
    about: The node refuses read-only transactions across ranges.
    edits:
      - file: main.go
        from: "outcome, err := s.Run("
        to: "if len(t.Ranges()) > 1 && !t.Appends() { return gaveUp.Reply() }\noutcome, err := s.Run("
  atomic-commit: {wrong: participant-times-out}
  aborts-both-ranges:
    about: The coordinator applies its own steps if an expect step fails in the other range.
    edits:
      - {file: shard.go, from: "s.finish(t, proposal.Committed())", to: "s.finish(t, proposal.Refusal == nil && s.store.Try(s.part(t)).Committed())"}
  reports-abort:
    about: An expect step that fails in the other range gets error 30.
    edits: [{file: commit.go, from: "return theirs", to: "return gaveUp"}]
  isolates-reads:
    about: A read-only transaction across ranges takes no locks.
    edits: [{file: shard.go, from: "s.locks[op.Key] = t.ID()", to: "if t.Appends() { s.locks[op.Key] = t.ID() }"}]
  isolates-one-range:
    about: A transaction on one range ignores the locks.
    edits: [{file: shard.go, from: "locked && holder != t.ID()", to: "locked && holder != t.ID() && len(t.Ranges()) > 1"}]
  isolates-expects:
    about: A prepared transaction does not lock the keys of its expect steps.
    edits: [{file: shard.go, from: "s.locks[op.Key] = t.ID()", to: 'if op.F != "expect" { s.locks[op.Key] = t.ID() }'}]
  finishes-by-itself: {wrong: no-recovery}
  node-stays-down:
    about: Only the node that began a transaction finishes it, if necessary after its restart.
    edits:
      - {file: store.go, from: "type Txn struct {", to: "type Txn struct {\nBy string"}
      - {file: commit.go, from: "outcome, err := s.submitWhenUnlocked(c)", to: "c.Txn.By = s.ID\noutcome, err := s.submitWhenUnlocked(c)"}
      - {file: commit.go, from: "leading, present := s.replica.Leading(), ", to: "present := "}
      - {file: commit.go, from: "!leading", to: "r.Txn.By != s.ID"}
  independent-keys:
    about: A prepared transaction locks its whole range.
    edits:
      - file: shard.go
        from: "Blocks(t Txn) bool {"
        to: "Blocks(t Txn) bool {\nfor _, holder := range s.locks { if holder != t.ID() { return true } }"
  locks-no-sessions:
    about: The coordinator blocks a session until the other range has logged the decision on its previous transaction.
    edits:
      - file: shard.go
        from: "Blocks(t Txn) bool {"
        to: "Blocks(t Txn) bool {\nfor id, r := range s.records { if r.Txn.Session == t.Session && id != t.ID() { return true } }"
      - file: shard.go
        from: "delete(s.records, c.Txn.ID())"
        to: "delete(s.records, c.Txn.ID())\nclose(s.unlocked)\ns.unlocked = make(chan struct{})"
  conflict-is-definite:
    about: A node replies with error 30 after a timeout, although the transaction may still commit.
    edits: [{file: main.go, from: "return nil, err", to: "return gaveUp.Reply()"}]
  conflict-is-no-abort:
    about: A transaction that could not prepare in time gets txn_aborted.
    edits: [{file: shard.go, from: 'Refusal: &Error{TxnConflict, "the transaction could not prepare in time"}', to: 'Aborted: "conflict"'}]
  few-conflicts:
    about: Half of the transactions across ranges get error 30, so about 87% of all requests are served.
    edits: [{file: commit.go, from: "if !ours.Committed() {", to: "if t.Number%2 == 0 { return gaveUp }\nif !ours.Committed() {"}]
correct:
  some-conflicts:
    about: A fifth of the transactions across ranges get error 30, so about 94% of all requests are served.
    edits: [{file: commit.go, from: "if !ours.Committed() {", to: "if t.Number%5 == 0 { return gaveUp }\nif !ours.Committed() {"}]
  aborts-on-conflict:
    about: A transaction that meets a lock in its first range gets error 30, and does not wait.
    edits:
      - {file: commit.go, from: "= s.shard.Blocks(c.Txn),", to: '= c.Kind == "prepare" && s.shard.Blocks(c.Txn),'}
      - file: shard.go
        from: "return Outcome{Blocked: true}\n\t}\n\tif len("
        to: "s.store.Remember(t, gaveUp)\nreturn Outcome{Answer: gaveUp}\n}\nif len("
