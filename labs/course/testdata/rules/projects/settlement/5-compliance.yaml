rules:
  every-entry-is-a-leaf:
    about: The leaf of a reserved entry is empty.
    edits: [{file: proofs.go, from: "text := fmt.Appendf(", to: "if e.State == \"reserved\" {\nreturn nil\n}\ntext := fmt.Appendf("}]
  receipt-is-final:
    about: A payment that is in progress gets the receipt of its reserved entry.
    edits: [{file: proofs.go, from: ' || e.State == "reserved"', to: ""}]
  hold-index:
    about: set_hold is answered with the size of the journal.
    edits: [{file: main.go, from: "status.Entry.Index", to: "status.Entry.Index + 1"}]
  hold-entry:
    about: The leg of a hold has the amount 1.
    edits: [{file: main.go, from: "{Account: r.Account}", to: "{Account: r.Account, Amount: 1}"}]
  hold-leaf:
    about: The leaf of a hold omits the leg.
    edits: [{file: proofs.go, from: "range e.Legs {", to: "range e.Legs {\nif leg.Amount == 0 {\ncontinue\n}"}]
  held-until-lifted:
    about: A lifted entry ends the holds of all accounts.
    edits: [{file: machine.go, from: 'case c.Step == "hold" && !known:', to: "case c.Step == \"hold\" && !known:\nif c.State == \"lifted\" {\nclear(m.held)\n}"}]
  holds-are-not-counted:
    about: Each held entry needs a lifted entry of its own.
    edits:
      - {file: machine.go, from: "held    map[string]bool", to: "held    map[string]int"}
      - {file: machine.go, from: "held: map[string]bool{}", to: "held: map[string]int{}"}
      - {file: machine.go, from: "if m.held[leg.Account] {", to: "if m.held[leg.Account] > 0 {"}
      - {file: machine.go, from: '= c.State == "held"', to: '= max(0, m.held[p.Legs[0].Account]+map[string]int{"held": 1, "lifted": -1}[c.State])'}
  new-key-writes:
    about: A set_hold that changes nothing writes no entry.
    edits: [{file: machine.go, from: '"hold" && !known:', to: '"hold" && !known && m.held[p.Legs[0].Account] != (c.State == "held"):'}]
  hold-retry:
    about: A retry of set_hold writes another entry.
    edits: [{file: machine.go, from: '"hold" && !known:', to: '"hold":'}]
  late-retry:
    about: A retry of set_hold writes no entry, but sets the hold again.
    edits:
      - {file: machine.go, from: 'case c.Step == "forget":', to: "case known && c.State == \"held\":\nm.held[p.Legs[0].Account] = true\ncase c.Step == \"forget\":"}
  hold-stays-local:
    about: The other group gets a copy of each hold's entry.
    edits:
      - file: main.go
        from: "status, err := replica.Submit(r.command(), wait)"
        to: |-
          entry := r.command()
          entry.Step = "resolve"
          go Ask[Body](c, map[string]string{"A": "B", "B": "A"}[c.Group], Body{"type": "step", "command": entry}, wait)
          status, err := replica.Submit(r.command(), wait)
  hold-during-cut:
    about: set_hold needs an answer of the other group.
    edits:
      - file: main.go
        from: "status, err := replica.Submit(r.command(), wait)"
        to: |-
          other := map[string]string{"A": "B", "B": "A"}[c.Group]
          if _, err := Ask[Body](c, other, Body{"type": "step", "command": Command{}}, wait); err != nil {
            return nil, err
          }
          status, err := replica.Submit(r.command(), wait)
  hold-despite-reserves:
    about: A reserve locks its accounts against set_hold until both groups have finished the payment.
    edits:
      - file: main.go
        from: "status, err := replica.Submit(r.command(), wait)"
        to: |-
          locked := false
          replica.View(func() {
            for _, p := range machine.open {
              for _, leg := range p.Legs {
                locked = locked || leg.Account == r.Account
              }
            }
          })
          if locked {
            return nil, &Error{Unavailable, "the account is locked"}
          }
          status, err := replica.Submit(r.command(), wait)
  parked-by-hold:
    about: The other group records an expired payment as parked.
    edits: [{file: machine.go, from: "m.record(p, c.State) //", to: 'm.record(p, strings.Replace(c.State, "expired", "parked", 1)) //'}]
  parked-has-no-effect:
    about: A parked payment changes the balances.
    edits: [{file: ledger.go, from: 'state == "posted"', to: 'state == "posted" || state == "parked"'}]
  parked-releases:
    about: A parked payment keeps its reserve.
    edits: [{file: machine.go, from: "m.reserve(p, -1)", to: "if c.State != \"parked\" {\nm.reserve(p, -1)\n}"}]
  parked-is-final:
    about: The retry of a parked local payment is posted once the hold is lifted.
    edits:
      - file: machine.go
        from: '"admit" && !known:'
        to: '"admit" && (!known || last.State == "parked" && otherGroup(p, m.group) == "" && m.refusal(p) == ""):'
  gate:
    about: Only the home group checks its holds.
    edits: [{file: machine.go, from: "if m.held[leg.Account] {", to: "if m.held[leg.Account] && groupOf(p.Legs[0]) == m.group {"}]
  credits-too: {wrong: debits-only}
  refusal-is-parked:
    about: A group reserves a cross-region payment before it parks it.
    edits:
      - file: machine.go
        from: "m.record(p, state)"
        to: "if state == \"parked\" && otherGroup(p, m.group) != \"\" {\nm.record(p, \"reserved\")\n}\nm.record(p, state)"
  parked-has-cause:
    about: A payment is parked if the other group does not answer.
    edits: [{file: commit.go, from: 'state = "expired"', to: 'state = "parked"'}]
  same-state:
    about: The home group records every refusal as voided.
    edits: [{file: commit.go, from: 'state = "posted"', to: "state = \"posted\"\n} else if state == \"parked\" {\nstate = \"voided\""}]
  reserve-is-a-promise: {wrong: checks-again}
  parked-is-atomic:
    about: The home group posts a payment that the other group has parked.
    edits: [{file: commit.go, from: 'else if state == "reserved" {', to: 'else if state == "reserved" || state == "parked" {'}]
  paid-reports-parked:
    about: The reply reports a parked payment as voided.
    edits: [{file: ledger.go, from: '"state": e.State', to: '"state": strings.Replace(e.State, "parked", "voided", 1)'}]
  reads-ignore-holds:
    about: The balance of a held account cannot be read.
    edits:
      - file: machine.go
        from: "func groupOf("
        to: |-
          func (m *Machine) balance(r GetBalance) (Body, error) {
            if m.held[r.Account] {
              return nil, &Error{Precondition, "the account is held"}
            }
            return m.Ledger.balance(r)
          }

          func groupOf(
correct:
  both-groups-record-refusals:
    about: The home group sends its own refusals to the other group, which records parked without a hold of its own.
    edits:
      - file: machine.go
        from: "m.record(p, state)"
        to: "if groupOf(p.Legs[0]) == m.group && otherGroup(p, m.group) != \"\" {\nm.open[p.Key] = p\n}\nm.record(p, state)"
