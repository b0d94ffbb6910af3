- name: pull-backs-off-for-minutes
  about: A mirror doubles its wait after each round of unanswered pulls, up to 5 minutes, so it stays stale long after an outage.
  plan: plans/pull-backs-off-for-minutes.yaml
  flags: --time 75s --rate 60
  edits:
    - file: nodes/designs/queue/mirror.go
      old: "type pull struct {"
      new: |-
        type pull struct {
          timeouts int
    - file: nodes/designs/queue/mirror.go
      old: "l.n.groups.Doubt(p.group)"
      new: |-
        l.n.groups.Doubt(p.group)
        p.timeouts++
    - file: nodes/designs/queue/mirror.go
      old: "env.Send(p.asked, Pull{"
      new: |-
        if mistake("pull-backs-off-for-minutes") {
          p.wait <<= min(p.timeouts/3, 8)
        }
        env.Send(p.asked, Pull{
    - file: nodes/designs/queue/mirror.go
      old: "pause := tick"
      new: |-
        pause := tick
        p.timeouts = 0

- name: retention-ignores-silent-mirror
  about: A mirror that has not pulled for a minute no longer holds back retention, so it can never catch up.
  plan: plans/retention-ignores-silent-mirror.yaml
  flags: --time 80s --rate 60
  edits:
    - file: nodes/designs/queue/mirror.go
      old: "type pull struct {"
      new: |-
        type pull struct {
          lastPulled int
    - file: nodes/designs/queue/mirror.go
      old: "l.copies[p.By] = copies"
      new: |-
        l.copies[p.By] = copies
        for _, peer := range l.pulls {
          if peer.group == p.By {
            peer.lastPulled = l.ticks
          }
        }
    - file: nodes/designs/queue/mirror.go
      old: "seq, _ := placeIn(l.copies[p.group], s.Shard)"
      new: |-
        if mistake("retention-ignores-silent-mirror") && l.ticks-p.lastPulled > inTicks(time.Minute) {
          continue
        }
        seq, _ := placeIn(l.copies[p.group], s.Shard)

- name: handover-not-retried-after-timeout
  about: A leader's request to another group stays marked as in flight after a timeout, so half of a split shard never starts.
  plan: plans/handover-not-retried-after-timeout.yaml
  flags: --time 20s --rate 60
  edits:
    - file: nodes/designs/queue/split.go
      old: "l.errands[about] = l.ticks + inTicks(l.m.tuning.ShardRetry)"
      new: |-
        if mistake("handover-not-retried-after-timeout") && answer == nil {
          return
        }
        l.errands[about] = l.ticks + inTicks(l.m.tuning.ShardRetry)

- name: expiry-follows-wall-clock
  about: A leader advances the replicated clock by its wall clock, so a jump forward expires records and producers.
  plan: plans/expiry-follows-wall-clock.yaml
  flags: --time 20s --rate 60
  edits:
    - file: nodes/designs/queue/leader.go
      old: "type leader struct {"
      new: |-
        type leader struct {
          agedAtMs int64
    - file: nodes/designs/queue/retention.go
      old: "l.offer(env, &age{"
      new: |-
        if mistake("expiry-follows-wall-clock") {
          nowMs := env.Now().UnixMilli()
          if l.agedAtMs > 0 {
            l.sinceMs = max(l.sinceMs, nowMs-l.agedAtMs)
          }
          l.agedAtMs = nowMs
        }
        l.offer(env, &age{

- name: empty-group-loses-generation
  about: A consumer group that has had no member for 2 minutes is deleted with its generation, so shards reject its next members.
  plan: plans/empty-group-loses-generation.yaml
  flags: --time 3m --rate 60
  edits:
    - file: nodes/designs/queue/consumers.go
      old: "l.part(env, c)"
      new: |-
        l.part(env, c)
        if mistake("empty-group-loses-generation") && len(c.heard) == 0 && c.quiet == inTicks(2*time.Minute) {
          l.offer(env, &enlist{membership{Home: c.home, Group: c.group}, l.m.regime(c.home).Generation})
        }
      imports: [time]
    - file: nodes/designs/queue/consumers.go
      old: "now := c.membership"
      new: |-
        if mistake("empty-group-loses-generation") && len(c.Members)+len(c.Shards) == 0 {
          delete(m.memberships, key)
          return nil
        }
        now := c.membership

- name: promotion-trusts-hint
  about: A planned promotion does not wait for a region in which gossip suspects a node, so it leaves acknowledged records out.
  plan: plans/promotion-trusts-hint.yaml
  flags: --time 20s
  edits:
    - file: nodes/designs/queue/node.go
      old: "type node struct {"
      new: |-
        type node struct {
          suspects []nodes.ID
    - file: nodes/designs/queue/promote.go
      old: "// moving is the timer of promotions."
      new: |-
        func (n *node) Member(_ nodes.Env, id nodes.ID, state nodes.MemberState) {
          n.suspects = slices.DeleteFunc(n.suspects, func(o nodes.ID) bool { return o == id })
          if mistake("promotion-trusts-hint") && state != nodes.Alive {
            n.suspects = append(n.suspects, id)
          }
        }

        // moving is the timer of promotions.
    - file: nodes/designs/queue/promote.go
      old: "m.now = m.now || now"
      new: |-
        for _, id := range n.suspects {
          now = now || slices.Contains(env.Topology().In(k.Region), id)
        }
        m.now = m.now || now

- name: snapshot-hides-seal-from-mirrors
  about: A replica that starts from a snapshot treats its shards as unchanged, so a mirror that was behind misses a seal or a commit.
  plan: plans/snapshot-hides-seal-from-mirrors.yaml
  flags: --time 30s --set retention=1m
  edits:
    - file: nodes/designs/queue/snapshot.go
      old: "s.touched = m.index"
      new: |-
        if mistake("snapshot-hides-seal-from-mirrors") && m.lead == nil {
          continue
        }
        s.touched = m.index

- name: promotions-must-be-consecutive
  about: A group applies only the promotion that follows its own generation, so a region that missed two never catches up.
  plan: plans/promotions-must-be-consecutive.yaml
  flags: --time 20s --rate 60
  edits:
    - file: nodes/designs/queue/regime.go
      old: "if k.Generation <= r.Generation {"
      new: |-
        if mistake("promotions-must-be-consecutive") && k.Generation != r.Generation+1 {
          return nil
        }
        if k.Generation <= r.Generation {

- name: gateway-retries-beyond-expiry
  about: A gateway retries a send for 15 minutes, which is longer than a shard remembers its producer, so the send is appended twice.
  plan: plans/gateway-retries-beyond-expiry.yaml
  flags: --time 50s --rate 60 --set producer-expiry=25s
  edits:
    - file: nodes/designs/queue/route.go
      old: "b, is := request.(Poll)"
      new: |-
        if _, sends := request.(Send); sends && mistake("gateway-retries-beyond-expiry") {
          return 0, 15 * time.Minute
        }
        b, is := request.(Poll)

- name: freeze-never-expires
  about: Only a promotion or a new leader ends a freeze, so a keyspace takes no sends after its promotion has failed.
  plan: plans/freeze-never-expires.yaml
  flags: --time 40s
  edits:
    - file: nodes/designs/queue/freeze.go
      old: "a := Frozen{Generation: c.Generation}"
      new: |-
        if mistake("freeze-never-expires") && m.lead != nil {
          m.lead.frozen[c.Home] = math.MaxInt
        }
        a := Frozen{Generation: c.Generation}
      imports: [math]
