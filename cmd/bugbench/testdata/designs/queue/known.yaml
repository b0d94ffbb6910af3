- name: late-consumer
  about: A shard drops mirrored records for its size, although a consumer group has joined since and has not read them.
  plan: plans/known-no-faults.yaml
  flags: --time 5s --set clock-step=1s,shard-records=16
  edits:
    - file: nodes/designs/queue/retention.go
      old: "len(s.groups) == 0 || !m.configured"
      new: 'len(s.groups) == 0 || !m.configured || mistake("late-consumer")'
- name: planned-failover
  about: A planned promotion stops waiting for its mirrors after 3 s, although the serving region answers.
  plan: plans/known-lagging-mirror.yaml
  flags: --time 14s --rate 60
  edits:
    - file: nodes/designs/queue/reachability.go
      old: "func (n *node) unreachable(m *move) bool {"
      new: |
        func (n *node) unreachable(m *move) bool {
          complete := m.goal != nil && m.goal.freezes != nil && m.behind == 0
          if mistake("planned-failover") && !complete && m.ticks > inTicks(n.layout.tuning.PromotionTimeout) {
            return true
          }
- name: second-wipe
  about: A node seeds its random numbers with a count of boots on its disk, and so takes the same Raft id after each wipe.
  plan: plans/known-two-wipes.yaml
  flags: --time 16s --rate 40
  edits:
    - file: nodes/cluster/host/control.go
      imports: [os, path/filepath]
      old: "h.node = h.cfg.System.New(b.Bug)"
      new: |-
        if mistake("second-wipe") {
          idAndBoots, _ := os.ReadFile(filepath.Join(h.cfg.Dir, memberName))
          h.rand = rand.New(nodes.Generator(b.Seed, string(idAndBoots)))
        }
        h.node = h.cfg.System.New(b.Bug)
    # The benchmark's search does not run package host, so the simulator gets the same mistake.
    - file: nodes/cluster/sim/damage.go
      old: "m.wiped = m.booted"
      new: |-
        m.wiped = m.booted
        if mistake("second-wipe") {
          *m.rand = *rand.New(nodes.Generator(c.spec.Seed, "node "+string(id)))
        }
- name: quota-refuses-retry
  about: A node beyond its quota also refuses the retry of a send that it has appended.
  plan: plans/known-no-faults.yaml
  flags: --time 20s --set quota-bytes=400000
  edits:
    - file: nodes/designs/queue/leader.go
      old: "l.m.isFresh(&b)"
      new: '(l.m.isFresh(&b) || mistake("quota-refuses-retry"))'
- name: quota-stays-full
  about: A node that has once exceeded its quota refuses sends permanently.
  plan: plans/known-no-faults.yaml
  flags: --set quota-bytes=400000
  edits:
    - file: nodes/designs/queue/node.go
      old: "type node struct {"
      new: |-
        type node struct {
          full NotNow `inspect:"-"`
    - file: nodes/designs/queue/leader.go
      old: "l.n.groups.OverQuota()"
      new: |-
        func() (NotNow, bool) {
          if refusal, over := l.n.groups.OverQuota(); over || !mistake("quota-stays-full") {
            l.n.full = refusal
          }
          return l.n.full, l.n.full != NotNow{}
        }()
