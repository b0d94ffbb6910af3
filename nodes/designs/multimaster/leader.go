package multimaster

import (
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A leader holds the state that only the leader of a range has: the progress of the transactions that the range coordinates,
// and pending admin operations. It is lost with the leadership, and the next leader rebuilds it from the machine. Requests that
// await a reply wait at the group, under one of the names below.
type leader struct {
	*machine
	drives []*drive // the records being driven, oldest first
	forget []ID     // records whose participants all know the outcome

	draining  int    // remaining ticks in which no new locks are granted, so that the range can be split
	splitAt   string // the split key
	spreading int    // remaining ticks in which to move the range to the group spreadTo, after it was split off a hot range
	spreadTo  string
	offered   bool   // the range was offered to another group, which has not replied yet
	granted   uint64 // the epoch of the last seal that was proposed
	heat      heat   `inspect:"-"`
	raising   uint64 // the mark that was proposed last
	voted     int    // votes that this leader gave
}

// Events that a request can wait for at a range, besides the outcome of a transaction.
const (
	locks  = "locks"           // a read waits for locks to be released
	moving = "to be moved to " // followed by the group
	parted = "to be split"
)

// waitSeparator ends a range's name in the name of a wait list. It is not valid UTF-8, so no key contains it.
const waitSeparator = "\xff"

// wait returns the name under which requests wait for an event of this range.
func (m *machine) wait(what string) string { return m.name + waitSeparator + what }

// outcome returns the name under which requests wait for a transaction.
func (m *machine) outcome(id ID, ops []Op) string {
	return m.wait(id.Session + "/" + strconv.FormatUint(id.Number, 10) + "/" + strconv.FormatUint(fingerprint(ops), 32))
}

// A submitted is the transaction that a request waits for.
type submitted struct {
	ID
	proposal uint64 `inspect:"-"` // its command is proposed no later than this; see group.proposed
}

// submit runs a transaction through the log. A read-only, single-range transaction is served without a log entry.
func (m *machine) submit(env nodes.Env, a replicated.Asker, t Txn) {
	l, lead := m.lead, m.group.lead
	t.Ops = asLogged(t.Ops)
	local := m.holdsAll(t.Ops)
	if l != nil {
		l.warm(env, t.Ops)
		if !local {
			env.Emit(Crossed{m.name, t.id()})
		}
	}
	switch {
	case m.careless(env, t.Ops), local && readOnly(t.Ops) && m.bug == serveAfterMove && m.stage != owned:
		m.tell(env, a, m.show(t.Ops))
	case l == nil:
		m.refuse(env, a)
	case local && m.store.skipsTooMany(t.Ops) && (readOnly(t.Ops) || !l.begun(t.id(), t.Ops)):
		lead.Answer(env, a, replicated.Refused{Why: refusedSkips})
	case local && readOnly(t.Ops):
		asked := env.Now()
		lead.Confirm(env, a, func(env nodes.Env) any {
			switch {
			case m.lead == nil || !m.holdsAll(t.Ops):
				return Moved{Places: m.elsewhere()}
			case m.blocked(t.Ops):
				m.checkWaits(t.Ops, true)
				lead.Wait(m.wait(locks), a, t.Ops)
				env.Reached("multi-master: a read waited for a lock")
				return nil
			}
			m.checkWaits(t.Ops, false)
			m.group.lease = asked.Add(leaseFor)
			return Executed{Range: m.name, Reply: m.show(t.Ops)}
		})
	case !m.isHome(t.Ops): // this node has not heard of a split that preceded a move
		env.Reached("multi-master: a transaction was sent to the wrong part of a split range")
		m.refuse(env, a)
	case !local && l.draining > 0:
		m.refuse(env, a)
	case !local && slices.ContainsFunc(t.Ops, func(op Op) bool { return op.F == Find }):
		// Ranges are never merged, but an earlier attempt may have committed before a split.
		if readOnly(t.Ops) {
			m.tell(env, a, Reply{Abort: abortFindSpans})
		} else {
			lead.Answer(env, a, m.verdict(t.id(), t.Ops, abortFindSpans))
		}
	case t.Number == 0: // the range would mistake it for a duplicate
		m.tell(env, a, Reply{Abort: abortNoNumber})
	default:
		id := t.id()
		if refusal, over := m.overQuota(id, t.Ops); over && !l.begun(id, t.Ops) {
			lead.Answer(env, a, refusal)
			return
		}
		if !lead.Wait(m.outcome(id, t.Ops), a, submitted{id, m.group.proposed + 1}) {
			return // its entry is already proposed, and is not lost while this member leads
		}
		c := command{Kind: execute, ID: id, Ops: t.Ops, Checked: true}
		if !local {
			c.Kind, c.Priority, c.Parts = begin, env.Now().UnixNano(), m.parties(t.Ops)
		}
		m.propose(env, &c)
	}
}

// careless reports whether a read is served by this replica without a quorum, under the bug readLocal or leaseOnWallClock.
func (m *machine) careless(env nodes.Env, ops []Op) bool {
	return (m.bug == readLocal || m.bug == leaseOnWallClock && m.leased(env, ops)) && readOnly(ops) && m.holdsAll(ops)
}

// leased reports whether, by its wall clock, this member was confirmed as leader so recently that no other can lead. Relying on
// this is a bug, because clocks jump.
func (m *machine) leased(env nodes.Env, ops []Op) bool {
	return m.stage == owned && !m.blocked(ops) && env.Now().Before(m.group.lease)
}

// parties returns the names of the ranges that a program touches, in key order.
func (m *machine) parties(ops []Op) []string {
	all := m.layout.Participants(ops)
	names := make([]string, len(all))
	for i, r := range all {
		names[i] = r.Name
	}
	return names
}

// propose proposes a command to the log. If the proposal is lost, the requester will retry.
func (m *machine) propose(env nodes.Env, c *command) {
	m.group.propose(env, replicated.Asker{}, m.name, c)
}

// propose proposes a command for the named range. Its result is sent to a.
func (g *group) propose(env nodes.Env, a replicated.Asker, name string, c *command) {
	if c.Range = name; name == g.Name {
		c.Range = ""
	}
	g.checkCommand(c)
	g.proposed++
	g.lead.Propose(env, a, c)
}

// refuse replies with the location of the range and of the ranges split off it.
func (m *machine) refuse(env nodes.Env, a replicated.Asker) {
	m.group.lead.Answer(env, a, Moved{Places: m.elsewhere()})
}

func (m *machine) tell(env nodes.Env, a replicated.Asker, r Reply) {
	m.group.lead.Answer(env, a, Executed{Range: m.name, Reply: r})
}

// show runs a read-only program on the current state.
func (m *machine) show(ops []Op) Reply {
	results, abort := m.store.run(ops, true)
	return Reply{results, abort}
}

// takeOver makes this member the leader of the range, if it leads the owning group, and resumes the unfinished transactions.
func (m *machine) takeOver(env nodes.Env) {
	if m.group.lead == nil || m.stage != owned {
		return
	}
	l := &leader{machine: m}
	m.lead = l
	for _, p := range m.parts() {
		p.ticks = 0
	}
	for _, r := range m.sortedRecords() {
		env.Reached("multi-master: a new leader took over a transaction")
		l.drive(env, r)
	}
}

// resign ends the leadership of a sealed range, and redirects waiting requests to its new owner.
func (m *machine) resign(env nodes.Env) {
	if m.lead == nil {
		return
	}
	m.lead = nil
	m.group.lead.Late(env, 0, func(name string, _ *replicated.Waiter) any {
		if what, here := strings.CutPrefix(name, m.wait("")); !here || what == moving+m.target {
			return nil
		}
		return Moved{Places: m.elsewhere()}
	})
}

// The machine calls the following methods while it applies entries. On a follower l is nil.

// misdirected redirects the requests that wait for a transaction, because some or all of its keys are no longer in this range.
func (l *leader) misdirected(env nodes.Env, c *command) {
	if l != nil {
		l.answerAll(env, c.ID, c.Ops, Moved{Places: l.elsewhere()})
	}
}

// reply sends a transaction's outcome to the requests that wait for it.
func (l *leader) reply(env nodes.Env, id ID, ops []Op, r Reply) {
	if l != nil {
		l.answerAll(env, id, ops, Executed{Range: l.name, Reply: r})
	}
}

func (l *leader) answerAll(env nodes.Env, id ID, ops []Op, answer any) {
	l.group.lead.Reply(env, l.outcome(id, ops), func(*replicated.Waiter) any { return answer })
}

// unlocked serves the reads that waited for locks which are now gone.
func (l *leader) unlocked(env nodes.Env) {
	if l == nil {
		return
	}
	l.group.lead.Reply(env, l.wait(locks), func(w *replicated.Waiter) any {
		if ops := w.Request.([]Op); !l.blocked(ops) {
			return Executed{Range: l.name, Reply: l.show(ops)}
		}
		return nil
	})
}

// busy reports whether the leader may need a tick.
func (l *leader) busy() bool {
	return len(l.drives)+len(l.prepared)+len(l.forget)+l.draining+l.spreading > 0
}

// tick resends unanswered messages, and queries the outcome of parts that have been prepared for too long.
func (l *leader) tick(env nodes.Env) {
	l.driveTick(env)
	for _, p := range l.parts() {
		p.ticks++
		if p.ticks >= l.n().resolveTicks && (p.ticks-l.n().resolveTicks)%l.n().resendTicks == 0 {
			if p.ticks > l.n().resolveTicks {
				l.n().doubt(p.Coordinator)
			}
			env.Reached("multi-master: a participant asked for an outcome")
			env.Send(l.n().leaderOf(p.Coordinator), Query{Range: p.Coordinator, Participant: l.name, ID: p.ID, Attempt: p.Attempt})
		}
	}
	if l.forget != nil {
		l.propose(env, &command{Kind: forget, IDs: l.forget})
		l.forget = nil
	}
	l.splitTick(env)
}
