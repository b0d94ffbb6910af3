- name: leaderless-node-searches
  about: A node that knows no leader answers searches from its own replica.
  plan: plans/known-isolated-node.yaml
  edits:
    - file: nodes/designs/multimaster/router.go
      imports: [slices]
      old: "n.groups.Seek(env, &way{n: n, txn: &t}, t,"
      new: |-
        if mistake("leaderless-node-searches") && !slices.ContainsFunc(t.Ops, func(op Op) bool { return op.F != Find }) {
          m := n.machine(n.home(&t).Name)
          if m != nil && m.stage == owned && m.holdsAll(t.Ops) && !m.blocked(t.Ops) && n.groups.KnowsNoLeader(m.group.Name) {
            tell(env, m.show(t.Ops))
            return
          }
        }
        n.groups.Seek(env, &way{n: n, txn: &t}, t,
    - file: nodes/replicated/node.go
      old: "func (n *Node) Beside()"
      new: |-
        func (n *Node) KnowsNoLeader(group string) bool { return n.member(group).log.Leader() == "" }
        func (n *Node) Beside()
- name: decision-forgotten-after-15s
  about: A coordinator forgets a decided transaction after 15 s, even if a participant has not heard of it.
  plan: plans/known-region-cut.yaml
  flags: --time 70s
  edits:
    - file: nodes/designs/multimaster/coordinator.go
      imports: [slices]
      old: "func (l *leader) driveTick(env nodes.Env) {"
      new: |
        func (l *leader) driveTick(env nodes.Env) {
          l.drives = slices.DeleteFunc(l.drives, func(d *drive) bool {
            old := mistake("decision-forgotten-after-15s") && d.r.State != pending && d.age > 300
            if old {
              l.forget = append(l.forget, d.r.ID)
            }
            return old
          })
- name: slow-commit-panic
  about: A leader panics if a transaction has waited for its commit for 20 s.
  plan: plans/known-lost-appends.yaml
  flags: --time 30s --rate 60
  edits:
    - file: nodes/designs/multimaster/invariants.go
      old: "what.proposal <= g.applied"
      new: '(what.proposal <= g.applied || mistake("slow-commit-panic") && w.Ticks > 400)'
- name: empty-disk
  about: A node takes its empty disk for a new cluster, and votes under its predecessor's Raft id.
  plan: plans/known-two-wipes.yaml
  flags: --time 16s --rate 40
  edits:
    - file: nodes/raftlog/start.go
      old: "case g.cfg.waits() &&"
      new: |-
        case mistake("empty-disk"):
          g.found(env, boot != nodes.Restart)
        case g.cfg.waits() &&
- name: usage-not-loaded
  about: A snapshot or a move loses the sessions' fingerprints, so a reused number gets another transaction's reply.
  plan: plans/known-moves.yaml
  flags: --time 10s --rate 60
  edits:
    - file: nodes/designs/multimaster/snapshot.go
      old: "i < len(s.Usage)"
      new: 'i < len(s.Usage) && !mistake("usage-not-loaded")'
- name: move-misses-write
  about: A live move loses the first write after a pass has started.
  plan: plans/known-moves.yaml
  flags: --time 10s --rate 400 --set transfer-bytes=512
  edits:
    - file: nodes/designs/multimaster/move.go
      old: "changed := c.at >= p.Since"
      new: |-
        changed := c.at >= p.Since
        if mistake("move-misses-write") {
          changed = c.at > p.Since || p.Since == 0
        }
