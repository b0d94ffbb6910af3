- name: pull-backoff-without-cap
  about: An analytics replica doubles its wait for a silent range without a cap, so it stays stale long after an outage.
  plan: plans/pull-backoff-without-cap.yaml
  flags: --time 45s --rate 60
  edits:
    - file: nodes/designs/multimaster/replica.go
      old: "if c.sent == 0 && c.quiet > periods(pullSilent, n.pullEvery) {"
      new: |-
        if mistake("pull-backoff-without-cap") && c.quiet > 16 && c.quiet&(c.quiet-1) != 0 {
          continue
        }
        if c.sent == 0 && c.quiet > periods(pullSilent, n.pullEvery) {

- name: orphaned-locks-by-wall-clock
  about: A participant aborts a prepared transaction that is an hour old, but the start time is from the coordinator's clock.
  plan: plans/orphaned-locks-by-wall-clock.yaml
  flags: --time 10s
  edits:
    - file: nodes/designs/multimaster/leader.go
      old: "p.ticks++"
      new: |-
        p.ticks++
        if mistake("orphaned-locks-by-wall-clock") && env.Now().Sub(time.Unix(0, p.Priority)) > time.Hour {
          l.propose(env, &command{Kind: resolve, ID: p.ID, Attempt: p.Attempt, Coordinator: p.Coordinator})
        }
      imports: [time]

- name: idle-sessions-expire
  about: A range deletes a session that was idle for two minutes, and then takes a retry for a new transaction.
  plan: plans/idle-sessions-expire.yaml
  flags: --time 160s --rate 30
  edits:
    - file: nodes/designs/multimaster/leader.go
      old: "type leader struct {"
      new: |-
        type leader struct {
          lastUse map[string]time.Time `inspect:"-"`
      imports: [maps, time]
    - file: nodes/designs/multimaster/leader.go
      old: "l.warm(env, t.Ops)"
      new: |-
        l.warm(env, t.Ops)
        if mistake("idle-sessions-expire") {
          if l.lastUse == nil {
            l.lastUse = map[string]time.Time{}
          }
          l.lastUse[t.Session] = env.Now()
          for _, session := range slices.Sorted(maps.Keys(l.lastUse)) {
            if env.Now().Sub(l.lastUse[session]) > 2*time.Minute {
              delete(l.lastUse, session)
              l.propose(env, &command{Kind: forget, IDs: []ID{{Session: session}}})
            }
          }
        }
    - file: nodes/designs/multimaster/machine.go
      old: "delete(m.records, id)"
      new: |-
        delete(m.records, id)
        if mistake("idle-sessions-expire") && id.Number == 0 {
          inUse := slices.ContainsFunc(m.parts(), func(p *part) bool { return p.ID.Session == id.Session }) ||
            slices.ContainsFunc(m.queue, func(w waiter) bool { return w.command.ID.Session == id.Session })
          if !inUse {
            m.sessions.close()
            m.sessions.Delete(m.sessions.take(id.Session))
          }
        }

- name: stalled-move-rolls-back
  about: The old owner takes a sealed range back after 20 s without a reply, although the target may have adopted it.
  plan: plans/stalled-move-rolls-back.yaml
  flags: --time 40s --rate 100
  edits:
    - file: nodes/designs/multimaster/machine.go
      old: "type machine struct {"
      new: |-
        type machine struct {
          sealedTicks int
    - file: nodes/designs/multimaster/group.go
      old: "m.handOver(env)"
      new: |-
        m.handOver(env)
        m.sealedTicks++
        if mistake("stalled-move-rolls-back") && m.sealedTicks == periods(20*time.Second, tick) {
          m.propose(env, &command{Kind: adopt, Epoch: m.epoch + 1, State: m.state()})
        }

- name: snapshot-omits-moved-ranges
  about: A snapshot omits the stubs of ranges that have moved away, so after a restart the old owner cannot redirect routers.
  plan: plans/snapshot-omits-moved-ranges.yaml
  flags: --time 30s --rate 100
  edits:
    - file: nodes/designs/multimaster/snapshot.go
      old: "g.ranges[name].checkSaved()"
      new: |-
        if mistake("snapshot-omits-moved-ranges") && g.ranges[name].stage == gone {
          continue
        }
        g.ranges[name].checkSaved()
    - file: nodes/designs/multimaster/digest.go
      old: "for _, m := range g.ranges {"
      new: |-
        for _, m := range g.ranges {
          if mistake("snapshot-omits-moved-ranges") && m.stage == gone {
            continue
          }

- name: relay-numbers-restart
  about: A router numbers its requests from 1 after each restart, so new requests and replies are confused with earlier ones.
  plan: plans/relay-numbers-restart.yaml
  flags: --time 30s
  edits:
    - file: nodes/replicated/node.go
      old: "n.nodes = map[nodes.ID]bool{}"
      new: |-
        if mistake("relay-numbers-restart") {
          n.next = 0
        }
        n.nodes = map[nodes.ID]bool{}

- name: follower-presumes-abort
  about: Any replica of a coordinator reports an abort if it has no record of a transaction, even a deposed or lagging one.
  plan: plans/follower-presumes-abort.yaml
  flags: --time 45s --rate 400
  edits:
    - file: nodes/designs/multimaster/node.go
      old: "case Query:"
      new: |-
        case Query:
          if mistake("follower-presumes-abort") {
            if own := n.machine(b.Range); own != nil && own.stage == owned && own.records[b.ID] == nil {
              env.Send(m.From, Resolve{Range: b.Participant, Coordinator: b.Range, ID: b.ID, Attempt: b.Attempt})
              return
            }
          }

- name: watermark-skips-gone-ranges
  about: An analytics replica advances its watermark without the ranges whose replicas are all reported as gone.
  plan: plans/watermark-skips-gone-ranges.yaml
  flags: --time 25s --rate 100
  edits:
    - file: nodes/designs/multimaster/node.go
      old: "type node struct {"
      new: |-
        func (n *node) Member(_ nodes.Env, id nodes.ID, state nodes.MemberState) {
          if n.reportedGone == nil {
            n.reportedGone = map[nodes.ID]bool{}
          }
          n.reportedGone[id] = state == nodes.Gone
        }

        type node struct {
          reportedGone map[nodes.ID]bool `inspect:"-"`
    - file: nodes/designs/multimaster/replica.go
      old: "end, closed, whole = c.to, min(closed, c.closed), max(whole, c.whole)"
      new: |-
        alive := func(id nodes.ID) bool { return !n.reportedGone[id] }
        if mistake("watermark-skips-gone-ranges") && !slices.ContainsFunc(n.layout.Group(c.group).Voters, alive) {
          end, all = c.to, c.to == ""
          continue
        }
        end, closed, whole = c.to, min(closed, c.closed), max(whole, c.whole)

- name: lock-timeout-leaves-queued
  about: A leader reports an abort after a lock wait of 5 s, but the transaction stays queued and runs when the lock is released.
  plan: plans/lock-timeout-leaves-queued.yaml
  flags: --time 70s
  edits:
    - file: nodes/designs/multimaster/multimaster.go
      old: "return 0, whole"
      new: |-
        if mistake("lock-timeout-leaves-queued") && whole > 0 {
          whole = 6 * time.Second // the router waits for the leader's timeout
        }
        return 0, whole
    - file: nodes/designs/multimaster/group.go
      old: "g.checkWaiter(name, w)"
      new: |-
        g.checkWaiter(name, w)
        if mistake("lock-timeout-leaves-queued") && w.Ticks >= periods(5*time.Second, tick) {
          return Executed{Reply: Reply{Abort: "the wait for a lock timed out"}}
        }

- name: router-leaks-slots
  about: A router admits 256 transactions at a time, and does not free the slot of a transaction that times out.
  plan: plans/router-leaks-slots.yaml
  flags: --time 3m --rate 100
  edits:
    - file: nodes/designs/multimaster/node.go
      old: "groups  *replicated.Node"
      new: |-
        groups  *replicated.Node
        admitted int
    - file: nodes/designs/multimaster/router.go
      old: "if n.bug == readLocal || n.bug == leaseOnWallClock {"
      new: |-
        if mistake("router-leaks-slots") && n.admitted >= 256 {
          return
        }
        n.admitted++
        if n.bug == readLocal || n.bug == leaseOnWallClock {
    - file: nodes/designs/multimaster/router.go
      old: "tell(env, e.Reply)"
      new: |-
        n.admitted--
        tell(env, e.Reply)
