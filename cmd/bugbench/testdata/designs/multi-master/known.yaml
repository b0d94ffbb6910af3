- name: leaderless-node-searches
  about: A node that knows no leader answers searches from its own replica.
  plan: plans/known-isolated-node.yaml
  edits:
    - file: nodes/multimaster/router.go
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
    - file: nodes/multimaster/coordinator.go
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
