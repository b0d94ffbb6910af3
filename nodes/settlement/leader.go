package settlement

import (
	"cmp"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A leader is what only the leader of a shard does and knows. It is lost with the leadership, and the next one makes its
// own from the machine.
type leader struct {
	*machine
	group     *replicated.Lead
	drives    []*drive // in the order they were begun
	forget    []string // payments that are resolved everywhere
	closers   []*closer
	remembers map[string]*payment // by mistake: the only place where a key is known
	notices   []Notified          // by mistake: told again and again
	started   uint64
	counter   uint64
}

// Lead takes over what is unfinished.
func (m *machine) Lead(env nodes.Env, group *replicated.Lead) replicated.Leader {
	l := &leader{machine: m, group: group, remembers: map[string]*payment{}, started: env.Rand().Uint64()}
	m.lead = l
	for _, p := range m.unfinished() {
		env.Reached("settlement: a new leader took over a payment")
		l.follow(env, p)
	}
	for _, p := range m.parts {
		p.ticks = 0
	}
	l.resumeWindows(env)
	if l.bug == "" {
		l.checkDrives()
	}
	return l
}

// Resign ends a leadership.
func (l *leader) Resign(nodes.Env) { l.machine.lead = nil }

// unfinished are the payments that have not ended everywhere, in the order in which they were accepted.
func (m *machine) unfinished() []*payment {
	all := slices.Collect(maps.Values(m.payments))
	all = slices.DeleteFunc(all, func(p *payment) bool { return p.State != Accepted && !p.Live })
	slices.SortFunc(all, func(a, b *payment) int { return cmp.Compare(a.Accepted, b.Accepted) })
	return all
}

// sortedParts are what is prepared here, in an order that depends on the content alone.
func (m *machine) sortedParts() []*part {
	all := make([]*part, 0, len(m.parts))
	for _, name := range slices.Sorted(maps.Keys(m.parts)) {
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

// Told takes what other shards and the services say.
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
		l.askClose(env, b.Window)
	case ShardClosed:
		l.partClosed(env, b)
	case Screening:
		l.screened(env, b)
	case Priced:
		l.priced(env, b)
	}
}

// propose puts a command in the log, if all goes well; if not, it will be asked for again.
func (l *leader) propose(env nodes.Env, c *command) { l.order(env, replicated.Asker{}, c) }

// order does so for somebody who is to hear that it is done.
func (l *leader) order(env nodes.Env, a replicated.Asker, c *command) {
	c.Now = env.Now().UnixNano()
	l.checkCommand(c)
	l.group.Propose(env, a, c)
}

// Busy says whether a tick may be needed.
func (l *leader) Busy() bool {
	return len(l.drives)+len(l.parts)+len(l.forget)+len(l.closers)+len(l.notices) > 0
}

// Tick moves on what has been silent.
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
