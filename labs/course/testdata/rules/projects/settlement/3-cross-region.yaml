rules:
  local-is-one-entry:
    about: A local payment is reserved before it is posted.
    edits: [{file: machine.go, from: 'm.record(p, "posted")', to: "m.record(p, \"reserved\")\nm.record(p, \"posted\")"}]
  local-stays-local:
    about: The other group gets a copy of a local payment's entry.
    edits:
      - file: commit.go
        from: "return answer(p, e), nil"
        to: |-
          if otherGroup(e.Payment, s.cluster.Group) == "" {
            step := Body{"type": "step", "command": Command{Step: "resolve", Payment: e.Payment, State: e.State}}
            go Ask[Body](s.cluster, map[string]string{"A": "B", "B": "A"}[s.cluster.Group], step, wait)
          }
          return answer(p, e), nil
  all-legs:
    about: The journal shows only the group's own legs.
    edits:
      - file: machine.go
        from: "func groupOf("
        to: |-
          func (m *Machine) record(p Payment, state string) {
            m.Ledger.record(p, state)
            e := &m.entries[len(m.entries)-1]
            e.Legs = []Leg{}
            for _, leg := range p.Legs {
              if groupOf(leg) == m.group {
                e.Legs = append(e.Legs, leg)
              }
            }
          }

          func groupOf(
  own-legs:
    about: Balances are kept by name, so a leg of B/anna also changes A/anna.
    edits:
      - {file: ledger.go, from: "l.balances[leg.Account]", to: "l.balances[leg.Account[2:]]"}
      - {file: ledger.go, from: "l.balances[r.Account]", to: "l.balances[r.Account[2:]]"}
      - {file: machine.go, from: "m.balances[leg.Account]", to: "m.balances[leg.Account[2:]]"}
  debits-set-aside: {wrong: ignores-reserves}
  posted-ends-reserve:
    about: A posted payment keeps its reserve.
    edits: [{file: machine.go, from: "m.reserve(p, -1)", to: "if c.State != \"posted\" {\nm.reserve(p, -1)\n}"}]
  voided-releases:
    about: A voided payment keeps its reserve.
    edits: [{file: machine.go, from: "m.reserve(p, -1)", to: "if c.State != \"voided\" {\nm.reserve(p, -1)\n}"}]
  expired-releases:
    about: An expired payment keeps its reserve.
    edits: [{file: machine.go, from: "m.reserve(p, -1)", to: "if c.State != \"expired\" {\nm.reserve(p, -1)\n}"}]
  one-reserve:
    about: A repeated step writes a second reserved entry.
    edits:
      - file: machine.go
        from: 'case c.Step == "forget":'
        to: "case c.Step == \"admit\" && last.State == \"reserved\":\nm.record(last.Payment, \"reserved\")\ncase c.Step == \"forget\":"
  credits-do-not-count:
    about: Reserved credits can be spent.
    edits: [{file: machine.go, from: "max(0, -leg.Amount)", to: "-leg.Amount"}]
  balance-ignores-reserves:
    about: get_balance returns the available funds.
    edits:
      - file: machine.go
        from: "func groupOf("
        to: |-
          func (m *Machine) balance(r GetBalance) (Body, error) {
            return Body{"type": "balance", "posted": m.balances[r.Account] - m.pending[r.Account], "size": len(m.entries)}, nil
          }

          func groupOf(
  funds:
    about: Only the home group checks the funds.
    edits: [{file: machine.go, from: 'state != "" {', to: 'state != "" && groupOf(p.Legs[0]) == m.group {'}]
  no-second-check:
    about: The home group checks the funds again when it decides, while its own reserve is still set aside.
    edits:
      - file: machine.go
        from: "m.reserve(p, -1)"
        to: "if groupOf(p.Legs[0]) == m.group && m.refusal(p) != \"\" {\nc.State = \"voided\"\n}\nm.reserve(p, -1)"
  refusal-is-first:
    about: A group reserves a cross-region payment before it voids it.
    edits:
      - {file: machine.go, from: "m.record(p, state)", to: "if otherGroup(p, m.group) != \"\" {\nm.record(p, \"reserved\")\n}\nm.record(p, state)"}
  voided-has-cause:
    about: A payment is voided if the other group does not answer.
    edits: [{file: commit.go, from: 'state = "expired"', to: 'state = "voided"'}]
  refusal-is-recorded:
    about: The other group refuses a payment without an entry.
    edits:
      - file: machine.go
        from: "switch {"
        to: |-
          switch {
          case !known && c.State == "voided", !known && c.Step == "admit" && groupOf(p.Legs[0]) != m.group && m.refusal(p) != "":
            return Status{Entry: Entry{State: "voided"}}
  both-post: {wrong: timeout-is-yes}
  neither-posts: {wrong: own-decision}
  reply-has-final-entry:
    about: The reply has the index of the reserved entry.
    edits: [{file: commit.go, from: "e, err = s.drive(e)", to: "e, err = s.drive(e)\ne.Index = status.Entry.Index"}]
  reply-after-both:
    about: The home group replies after its own decision, and tells the other group in the background.
    edits:
      - {file: commit.go, from: "e = decided.Entry //", to: "go s.drive(decided.Entry)\nreturn decided.Entry, nil //"}
  retry-after-both:
    about: A retry gets the home group's decision at once, although the other group may not have it.
    edits: [{file: commit.go, from: "status.Open &&", to: 'e.State == "reserved" &&'}]
  termination: {wrong: no-recovery}
  expired-is-unserved:
    about: After one timeout, a node lets all its payments between regions expire.
    edits:
      - {file: commit.go, from: "type Payments struct {", to: "type Payments struct {\nsilent sync.Map"}
      - file: commit.go
        from: "if err != nil {\n\t\t\tstate ="
        to: "if _, silent := s.silent.Load(0); silent || err != nil {\ns.silent.Store(0, true)\nstate ="
  rarely-expires:
    about: A fifth of the payments between regions expire without a cause.
    edits: [{file: commit.go, from: "if err != nil {\n\t\t\tstate =", to: "if err != nil || e.Index%5 == 0 {\nstate ="}]
  independence:
    about: A read needs an answer of the other group.
    edits:
      - file: reads.go
        from: "replica.View("
        to: |-
          other := map[string]string{"A": "B", "B": "A"}[c.Group]
          if _, err := Ask[Body](c, other, Body{"type": "step", "command": Command{}}, wait); err != nil {
            return nil, err
          }
          replica.View(
  reserve-does-not-block:
    about: A local payment is refused while one of its accounts has an open reserve.
    edits:
      - file: commit.go
        from: "status, err := s.replica.Submit(Command{Step: \"admit\""
        to: |-
          locked := false
          s.replica.View(func() {
            locked = slices.ContainsFunc(p.Legs, func(leg Leg) bool { return s.machine.pending[leg.Account] > 0 })
          })
          if locked && otherGroup(p, s.cluster.Group) == "" {
            return nil, &Error{Unavailable, "the account is locked"}
          }
          status, err := s.replica.Submit(Command{Step: "admit"
  paid-is-final:
    about: The retry of a reserved payment is answered with the state reserved.
    edits:
      - {file: commit.go, from: "status, err := s.replica.Submit(Command{Step: \"admit\"", to: "var known bool\ns.replica.View(func() { _, known = s.machine.open[p.Key] })\nstatus, err := s.replica.Submit(Command{Step: \"admit\""}
      - {file: commit.go, from: "status.Open &&", to: 'status.Open && !(known && e.State == "reserved") &&'}
  definite-error:
    about: A payment that could not be finished in time gets error 11.
    edits: [{file: commit.go, from: "&Error{Timeout,", to: "&Error{Unavailable,"}]
correct:
  last-voter-decides:
    about: >-
      The other group posts or voids at once, and the home group follows, so no payment expires. A node without a majority
      answers an unbalanced payment with error 0.
    edits:
      - {file: machine.go, from: 'if otherGroup(p, m.group) == "" {', to: 'if otherGroup(p, m.group) == "" || groupOf(p.Legs[0]) != m.group {'}
      - {file: commit.go, from: 'state = "expired"', to: "return e, err"}
      - {file: commit.go, from: "if _, err := s.askOther(Command{Step: \"resolve\", Payment: p, State: e.State}); err != nil {\n\t\treturn e, err\n\t}", to: ""}
      - file: commit.go
        from: "if err := validate(p); err != nil {"
        to: "if err := validate(p); err != nil {\nif _, err := s.replica.Submit(Command{}, wait); err != nil {\nreturn nil, err\n}"
