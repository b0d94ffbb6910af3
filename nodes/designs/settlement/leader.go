package settlement

import (
	"cmp"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A leader holds the in-memory state that only the leader of a shard has. It is lost with the leadership, and the next leader
// rebuilds it from the machine.
type leader struct {
	*machine
	group     *replicated.Lead
	drives    []*drive // in the order of their acceptance
	forget    []string // payments that are resolved everywhere
	closers   []*closer
	lastClose uint64              // the highest window whose close closeThrough has proposed in order
	remembers map[string]*payment // bug idemInMemory: the only record of keys
	notices   []Notified          // bug notifyForEver: notifications to repeat
	started   uint64
	counter   uint64
	origin    int64 // the ledger time at which the monotonic clock read 0
	downtime  int64 // of the shard, before this leader started

	closingFull bool  // a request of closeFullWindow is pending
	compacting  bool  // a step of an automatic compaction is proposed
	cutoff      int64 // the uptime up to which that compaction drops entries
}

// Lead makes this member the leader of the shard, and resumes unfinished payments and windows.
func (m *machine) Lead(env nodes.Env, group *replicated.Lead) replicated.Leader {
	l := &leader{machine: m, group: group, remembers: map[string]*payment{}, started: env.Rand().Uint64()}
	m.lead = l
	l.startClock(env)
	for _, p := range m.unfinished() {
		env.Reached("settlement: a new leader took over a payment")
		l.follow(env, p)
	}
	for _, p := range m.parts {
		p.ticks = 0
	}
	l.resumeWindows(env)
	if l.bug == "" && l.checkDue(0) {
		l.checkDrives()
	}
	return l
}

// Resign ends a leadership.
func (l *leader) Resign(nodes.Env) { l.machine.lead = nil }

// unfinished returns the payments that have not ended in all shards, in the order of their acceptance.
func (m *machine) unfinished() []*payment {
	return slices.SortedFunc(maps.Values(m.open), func(a, b *payment) int { return cmp.Compare(a.Accepted, b.Accepted) })
}

// sortedParts returns the parts that are prepared here, sorted by payment.
func (m *machine) sortedParts() []*part {
	all := make([]*part, 0, len(m.parts))
	for _, name := range sortedKeys(m.parts) {
		all = append(all, m.parts[name])
	}
	return all
}

// addressee names the shard whose leader a message is for.
func addressee(message any) string {
	switch b := message.(type) {
	case Prepare:
		return b.Shard
	case Resolve:
		return b.Shard
	case Vote:
		return b.Shard
	case Resolved:
		return b.Shard
	case Query:
		return b.Shard
	case CloseShard:
		return b.Shard
	case ShardClosed:
		return b.Shard
	case Screening:
		return b.Shard
	case Priced:
		return b.Shard
	}
	return ""
}

// Told handles messages from other shards and from the services.
func (l *leader) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Prepare:
		l.askPrepare(env, &b.Order)
	case Resolve:
		l.propose(env, &command{Do: resolve, Payment: b.Payment, Commit: b.Commit})
	case Vote:
		l.onVote(env, b)
	case Resolved:
		l.onResolved(env, b)
	case Query:
		l.onQuery(env, b)
	case CloseShard:
		l.closeThrough(env, b.Window)
	case ShardClosed:
		l.partClosed(env, b)
	case Screening:
		l.screened(env, b)
	case Priced:
		l.priced(env, b)
	}
}

// propose proposes a command. If the proposal is lost, the step is retried.
func (l *leader) propose(env nodes.Env, c *command) { l.order(env, replicated.Asker{}, c) }

// order stamps and proposes a command. Its result is sent to a.
func (l *leader) order(env nodes.Env, a replicated.Asker, c *command) {
	l.stamp(env, c)
	c.Strict = true
	l.checkCommand(c)
	l.group.Propose(env, a, c)
}

// Busy reports whether the leader may need a tick.
func (l *leader) Busy() bool {
	return len(l.drives)+len(l.parts)+len(l.forget)+len(l.closers)+len(l.notices) > 0
}

// Tick drives retries and timeouts.
func (l *leader) Tick(env nodes.Env) {
	for _, d := range slices.Clone(l.drives) {
		l.driveTick(env, d)
	}
	l.group.Late(env, 1, func(name string, w *replicated.Waiter) any { return l.late(env, name, w) })
	for _, p := range l.sortedParts() {
		p.ticks++
		due := p.ticks >= ticks(l.tuning.QueryDelay) && p.ticks%ticks(l.tuning.Resend) == 0
		if home := HomeOf(p.Order.Payment); home != l.Name && due {
			env.Reached("settlement: a participant asked for an outcome")
			l.cross(env, home, p.Order.Payment, "query", Query{home, l.Name, p.Order.Payment})
		}
	}
	if l.forget != nil {
		l.propose(env, &command{Do: forget, IDs: l.forget})
		l.forget = nil
	}
	for _, notice := range l.notices {
		env.Emit(notice)
	}
	l.windowsTick(env)
}

// late returns the reply to a request that has waited for its timeout, and nil for any other.
func (l *leader) late(env nodes.Env, name string, w *replicated.Waiter) any {
	switch w.Request.(type) {
	case *command:
		if p := l.keys[name]; p != nil && p.ID != "" && w.Ticks >= ticks(l.tuning.EarlyReply) {
			return l.acknowledge(env, p)
		}
	case GetQuote:
		if w.Ticks >= ticks(l.tuning.QuoteTimeout) {
			return NoQuote{"the FX engine does not answer"}
		}
	}
	return nil
}

// cross sends a message about a payment, or a window, to another shard.
func (l *leader) cross(env nodes.Env, shard, payment, what string, body any) {
	env.Emit(Crossed{payment, l.Name, shard, what})
	l.group.Node.Tell(env, shard, body)
}
