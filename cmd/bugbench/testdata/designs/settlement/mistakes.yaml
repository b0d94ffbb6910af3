- name: participant-times-out
  about: A participant releases a reservation after the longest payment expiry, although the payment may have been posted.
  plan: plans/participant-times-out.yaml
  flags: --time 140s --rate 30
  edits:
    - file: nodes/designs/settlement/leader.go
      old: "p.ticks++"
      new: |-
        p.ticks++
        if mistake("participant-times-out") && p.ticks == ticks(MaxExpiry) && HomeOf(p.Order.Payment) != l.Name {
          l.propose(env, &command{Do: resolve, Payment: p.Order.Payment})
        }

- name: compliance-back-off-has-no-cap
  about: The interval between requests to a silent compliance service doubles without a limit, so payments stall after it returns.
  plan: plans/compliance-back-off-has-no-cap.yaml
  flags: --time 75s --rate 30
  edits:
    - file: nodes/designs/settlement/leader.go
      old: "type leader struct {"
      new: |-
        type leader struct {
          silences map[string]*silence // by region
    - file: nodes/designs/settlement/drive.go
      old: "if !slices.Contains(p.Allowed, region) && !slices.Contains(d.asked, region) {"
      new: |-
        if !slices.Contains(p.Allowed, region) && !slices.Contains(d.asked, region) {
          if mistake("compliance-back-off-has-no-cap") && l.backsOff(env, region) {
            continue
          }
    - file: nodes/designs/settlement/drive.go
      old: "func (l *leader) screened(env nodes.Env, s Screening) {"
      new: |-
        type silence struct{ since, next int64 }

        func (l *leader) backsOff(env nodes.Env, region string) bool {
          if l.silences == nil {
            l.silences = map[string]*silence{}
          }
          now := elapsed(env)
          switch s := l.silences[region]; {
          case s == nil:
            l.silences[region] = &silence{since: now}
          case now < s.next:
            return true
          case now-s.since > int64(2*time.Second):
            s.next = now + (now - s.since)
          }
          return false
        }

        func (l *leader) screened(env nodes.Env, s Screening) {
          delete(l.silences, s.Region)
      imports: [time]

- name: unresolved-payment-expires-with-key
  about: A payment is forgotten with its idempotency key even if a participant lacks the outcome, and is then presumed aborted.
  plan: plans/unresolved-payment-expires-with-key.yaml
  flags: --time 40s --set idempotency-window=20s
  edits:
    - file: nodes/designs/settlement/machine.go
      old: "case p.Live:"
      new: 'case p.Live && !mistake("unresolved-payment-expires-with-key"):'

- name: snapshot-loses-reversals
  about: Loading a snapshot does not restore which payments are reversed, so a payment can be reversed again after a restart.
  plan: plans/snapshot-loses-reversals.yaml
  flags: --time 60s --set raft-snapshot-entries=20
  edits:
    - file: nodes/designs/settlement/snapshot.go
      old: "m.restore(&s)"
      new: |-
        m.restore(&s)
        if mistake("snapshot-loses-reversals") {
          for _, p := range m.payments {
            p.Reversal = ""
          }
        }

- name: ledger-time-skips-downtime
  about: A new leader continues from the time of the last command, so payments and quotes do not expire while a shard is down.
  plan: plans/ledger-time-skips-downtime.yaml
  flags: --time 55s --rate 60
  edits:
    - file: nodes/designs/settlement/clock.go
      old: "l.origin = start - elapsed(env)"
      new: |-
        if mistake("ledger-time-skips-downtime") && l.now != 0 {
          start = l.now
        }
        l.origin = start - elapsed(env)

- name: prepare-compares-shard-times
  about: A participant rejects a prepare that expired five minutes ago by its own ledger time, which one wrong clock can put ahead.
  plan: plans/prepare-compares-shard-times.yaml
  flags: --time 20s --rate 30
  edits:
    - file: nodes/designs/settlement/legs.go
      old: "if c.Offsets == nil {"
      new: 'if c.Offsets == nil || mistake("prepare-compares-shard-times") {'

- name: leader-trusts-quorum-check
  about: A leader serves balances without confirming its term, relying on a quorum check whose timer stops during a pause.
  plan: plans/leader-trusts-quorum-check.yaml
  flags: --time 45s --clients 90 --rate 140
  edits:
    - file: nodes/designs/settlement/requests.go
      old: "shard = ShardOf(b.Account)"
      new: |-
        shard = ShardOf(b.Account)
        if r := n.replica(shard); mistake("leader-trusts-quorum-check") && r != nil && r.lead != nil {
          env.Send(client, r.balance(b.Account))
          return
        }

- name: gone-fx-engine-stays-gone
  about: A node treats the membership hint that the FX engine is gone as final, and never requests a quote from it again.
  plan: plans/gone-fx-engine-stays-gone.yaml
  flags: --time 70s --rate 30
  edits:
    - file: nodes/designs/settlement/node.go
      old: "type node struct {"
      new: |-
        func (n *node) Member(_ nodes.Env, id nodes.ID, state nodes.MemberState) {
          if mistake("gone-fx-engine-stays-gone") && id == n.layout.FX {
            n.fxGone = n.fxGone || state == nodes.Gone
          }
        }

        type node struct {
          fxGone bool
    - file: nodes/designs/settlement/fx.go
      old: 'if l.layout.FX != "" {'
      new: 'if l.layout.FX != "" && !l.group.Node.Beside().(*node).fxGone {'

- name: timeouts-leak-admission-slots
  about: A node admits 256 requests at a time, and does not free the slot of a request that ends without a reply.
  plan: plans/timeouts-leak-admission-slots.yaml
  flags: --time 4m --rate 30
  edits:
    - file: nodes/designs/settlement/node.go
      old: "scrubs  uint64"
      new: |-
        scrubs  uint64
        admitted int
    - file: nodes/designs/settlement/requests.go
      old: "n.groups.Pass(env, client, shard, request)"
      new: |-
        if mistake("timeouts-leak-admission-slots") {
          if n.admitted >= 256 {
            return
          }
          n.admitted++
          n.groups.Ask(env, shard, request, func(env nodes.Env, answer any) {
            if answer != nil {
              n.admitted--
              env.Send(client, answer)
            }
          })
          return
        }
        n.groups.Pass(env, client, shard, request)

- name: segment-repair-gives-up
  about: A replica stops requesting a missing segment after two rounds of its peers, even if it was only cut off from them.
  plan: plans/segment-repair-gives-up.yaml
  flags: --time 40s --rate 60 --set raft-snapshot-entries=20
  edits:
    - file: nodes/designs/settlement/repair.go
      old: "s.asked++"
      new: |-
        if mistake("segment-repair-gives-up") && s.told {
          return
        }
        s.asked++
