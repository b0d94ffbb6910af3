rules:
  accounts-exist:
    about: An account that no payment has used gets error 20.
    edits:
      - file: ledger.go
        from: 'return Body{"type": "balance"'
        to: |-
          if _, used := l.balances[r.Account]; !used {
            return nil, &Error{KeyNotFound, "no such account"}
          }
          return Body{"type": "balance"
  bank-may-be-negative:
    about: The bank's account may not fall below -500.
    edits:
      - {file: ledger.go, from: '!strings.HasSuffix(leg.Account, "/@bank")', to: '(available < -500 || !strings.HasSuffix(leg.Account, "/@bank"))'}
  never-negative:
    about: Only the first leg is checked against the balance.
    edits: [{file: main.go, from: "range p.Legs {", to: "range p.Legs[:1] {"}]
  indexed-from-zero:
    about: Indexes start at 1.
    edits: [{file: ledger.go, from: "Index: len(l.entries),", to: "Index: len(l.entries) + 1,"}]
  entry-has-request:
    about: The journal lists the legs by amount.
    edits:
      - file: ledger.go
        from: "l.entries = append(l.entries, e)"
        to: |-
          sorted := slices.SortedFunc(slices.Values(p.Legs), func(a, b Leg) int { return a.Amount - b.Amount })
          l.entries = append(l.entries, Entry{e.Index, state, Payment{p.Key, sorted}})
  balance-is-sum:
    about: Only the first two legs change balances.
    edits: [{file: ledger.go, from: "range p.Legs {\n\t\t\tl.balances", to: "range p.Legs[:2] {\n\t\t\tl.balances"}]
  order-of-rules:
    about: The key is checked before the sum, so an unbalanced payment with a known key gets a conflict.
    edits:
      - {file: main.go, from: "if err := validate(p); err != nil {\n\t\t\treturn nil, err\n\t\t}", to: ""}
      - {file: main.go, from: "if !known {", to: "if !known {\nif err := validate(p); err != nil {\nreturn nil, err\n}"}
  unbalanced:
    about: An unbalanced payment gets error 14.
    edits: [{file: ledger.go, from: "&Error{Malformed,", to: "&Error{Abort,"}]
  retry:
    about: A retry gets a conflict.
    edits: [{file: main.go, from: "if !known {", to: "if known {\nreturn Body{\"type\": \"conflict\"}, nil\n} else {"}]
  conflict:
    about: Other legs under a known key count as a retry.
    edits: [{file: ledger.go, from: "!slices.Equal(p.Legs, e.Legs)", to: "!slices.Equal(p.Legs, p.Legs)"}]
  voided:
    about: A voided payment changes the balances.
    edits: [{file: ledger.go, from: 'if state == "posted" {', to: "{"}]
  posted:
    about: A payment with four legs is voided.
    edits: [{file: main.go, from: "if overdraws(", to: "if len(p.Legs) == 4 || overdraws("}]
  same-order:
    about: The comparison of legs ignores their order.
    edits:
      - file: ledger.go
        from: "!slices.Equal(p.Legs, e.Legs)"
        to: "slices.ContainsFunc(p.Legs, func(leg Leg) bool { return !slices.Contains(e.Legs, leg) })"
  whole-balance:
    about: A debit of the whole balance is voided.
    edits: [{file: ledger.go, from: "available+leg.Amount < 0", to: "available+leg.Amount <= 0"}]
  voided-is-final:
    about: The retry of a voided payment is posted if the funds have arrived.
    edits:
      - file: main.go
        from: "if !known {"
        to: 'if !known || e.State == "voided" && answer(p, e)["type"] == "paid" && decide(ledger, p) == "posted" {'
  keys-never-expire:
    about: Only the keys of the last 100 entries are kept.
    edits:
      - {file: ledger.go, from: "l.latest[p.Key] = e", to: "l.latest[p.Key] = e\nif e.Index >= 100 {\ndelete(l.latest, l.entries[e.Index-100].Key)\n}"}
  key-stays-free:
    about: An unbalanced payment takes its key, so a valid payment with that key gets a conflict.
    edits:
      - file: main.go
        from: "if err := validate(p); err != nil {"
        to: |-
          if err := validate(p); err != nil {
            mu.Lock()
            defer mu.Unlock()
            if _, known := ledger.latest[p.Key]; !known {
              ledger.latest[p.Key] = Entry{Payment: p}
            }
  count:
    about: get_entries returns one entry too many.
    edits: [{file: ledger.go, from: "r.First+r.Count,", to: "r.First+r.Count+1,"}]
  past-the-end:
    about: A read past the end of the journal gets error 12.
    edits:
      - file: ledger.go
        from: "size := len(l.entries)"
        to: "size := len(l.entries)\nif r.First > size {\nreturn nil, &Error{Malformed, \"out of range\"}\n}"
  current-size:
    about: The size of a balance omits the voided entries at the end of the journal.
    edits:
      - {file: ledger.go, from: '"size": len(l.entries)}', to: '"size": size}'}
      - file: ledger.go
        from: 'return Body{"type": "balance"'
        to: |-
          size := len(l.entries)
          for size > 0 && l.entries[size-1].State == "voided" {
            size--
          }
          return Body{"type": "balance"
  read-writes-nothing:
    about: Each get_balance leaves an entry.
    edits:
      - file: main.go
        from: "return ledger.balance(r)"
        to: "file.Append(Decode[Body](ledger.record(Payment{r.Account, []Leg{}}, \"voided\")))\nreturn ledger.balance(r)"
  durable: {wrong: no-sync}
  voided-is-durable:
    about: Voided entries are not written to the file.
    edits: [{file: main.go, from: "file.Append(Decode[Body](e))", to: "if e.State == \"posted\" {\nfile.Append(Decode[Body](e))\n}"}]
  shown-is-durable:
    about: Entries go to disk in batches every 50 ms. Payments wait for their batch, but reads do not.
    edits:
      - {file: main.go, from: 'import "sync"', to: 'import ("sync"; "time")'}
      - {file: main.go, from: "file.Append(Decode[Body](e))", to: "batch = append(batch, Decode[Body](e))"}
      - {file: main.go, from: "return answer(p, e), nil", to: "flushed.Wait()\nreturn answer(p, e), nil"}
      - file: main.go
        from: 'Handle(c, "pay"'
        to: |-
          var batch []Body
          flushed := sync.NewCond(&mu)
          go func() {
            for range time.Tick(50 * time.Millisecond) {
              mu.Lock()
              if len(batch) > 0 {
                file.Append(batch...)
              }
              batch = nil
              flushed.Broadcast()
              mu.Unlock()
            }
          }()
          Handle(c, "pay"
  recovers:
    about: After a restart, the node serves only reads.
    edits:
      - {file: main.go, from: "e, known :=", to: "if len(lines) > 0 {\nreturn nil, &Error{Unavailable, \"read-only\"}\n}\ne, known :="}
  definite-error:
    about: A payment that gets a voided entry is answered with error 22.
    edits:
      - file: main.go
        from: "return answer(p, e), nil"
        to: "if !known && e.State == \"voided\" {\nreturn nil, &Error{Precondition, \"no funds\"}\n}\nreturn answer(p, e), nil"
  sync-folder:
    about: The folder of the new file is not synced.
    edits: [{file: node.go, from: "return dir.Sync()", to: "return nil"}]
correct:
  logs-requests-and-sheds-load:
    about: The file has the requests, which a restart decides again. Every 30th request of each type gets error 11.
    edits:
      - {file: main.go, from: "ledger.record(e.Payment, e.State)", to: "ledger.record(e.Payment, decide(ledger, e.Payment))"}
      - {file: main.go, from: "file.Append(Decode[Body](e))", to: "file.Append(Decode[Body](p))"}
      - {file: project.go, from: "kitCheckFields[R]()", to: "var requests atomic.Int64"}
      - file: project.go
        from: "request, isBody :="
        to: "if requests.Add(1)%30 == 0 {\nreturn nil, &Error{Unavailable, \"busy\"}\n}\nrequest, isBody :="
