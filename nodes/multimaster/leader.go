package multimaster

import (
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A leader is what only the leader of a range knows: how far the transactions that the range coordinates have come, and what
// administrators want. It is lost with the leadership, and the next one makes its own from the machine. Who waits for an answer
// waits at the group, by one of the names below.
type leader struct {
	*machine
	drives []*drive // records of this group, in the order they were begun
	forget []ID     // records whose participants have all been told

	draining  int    // ticks for which no locks are given out, so that the range can be split
	splitAt   string // where
	spreading int    // ticks for which the range is to be moved to the group spreadTo, as it was split off a hot one
	spreadTo  string
	offered   bool // to another group, which has not yet answered
	heat      heat
	raising   uint64 // the mark that was proposed last
	voted     int    // votes that this leader gave
}

// What is waited for at a range, beside the outcomes of transactions.
const (
	locks  = "locks" // reads do, for some that are gone
	moving = "to be moved"
	parted = "to be split"
)

// wait names what is waited for.
func (m *machine) wait(what string) string { return m.name + "\x00" + what }

func (m *machine) outcome(id ID) string {
	return m.wait(id.Session + "/" + strconv.FormatUint(id.Number, 10))
}

// submit sees a transaction through the log, or reads without one.
func (m *machine) submit(env nodes.Env, a replicated.Asker, t Txn) {
	l, lead := m.lead, m.group.lead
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
	case !local && l.draining > 0, !m.isHome(t.Ops):
		m.refuse(env, a)
	case !local && slices.ContainsFunc(t.Ops, func(op Op) bool { return op.F == Find }):
		m.tell(env, a, Reply{Abort: AbortFind + "not all that the transaction touches is in one range"}) // nor will be: ranges are split, and never joined
	case t.Number == 0: // the range would take it for a duplicate of what nobody has asked for
		m.tell(env, a, Reply{Abort: "its number is 0, and those of a session begin with 1"})
	default:
		id := t.id()
		if !lead.Wait(m.outcome(id), a, id) {
			return // its entry is proposed, and the log loses none while this member leads
		}
		c := command{Kind: execute, ID: id, Ops: t.Ops}
		if !local {
			c.Kind, c.Priority, c.Parts = begin, env.Now().UnixNano(), m.parties(t.Ops)
		}
		m.propose(env, &c)
	}
}

// careless says that a read is answered from this replica without asking a quorum: two mistakes.
func (m *machine) careless(env nodes.Env, ops []Op) bool {
	return (m.bug == readLocal || m.bug == leaseOnWallClock && m.leased(env, ops)) && readOnly(ops) && m.holdsAll(ops)
}

// leased says that by its clock this member was confirmed as leader so lately that nobody else can lead: a mistake, for
// clocks jump.
func (m *machine) leased(env nodes.Env, ops []Op) bool {
	return m.stage == owned && !m.blocked(ops) && env.Now().Before(m.group.lease)
}

// parties are the names of the ranges that a program touches, in the order of their keys.
func (m *machine) parties(ops []Op) []string {
	all := m.layout.Participants(ops)
	names := make([]string, len(all))
	for i, r := range all {
		names[i] = r.Name
	}
	return names
}

// propose puts a command in the log, if all goes well; if not, whoever asked will ask again.
func (m *machine) propose(env nodes.Env, c *command) {
	m.group.propose(env, replicated.Asker{}, m.name, c)
}

// propose does so for somebody who is to hear what comes of it.
func (g *group) propose(env nodes.Env, a replicated.Asker, name string, c *command) {
	if c.Range = name; name == g.Name {
		c.Range = ""
	}
	g.checkCommand(c)
	g.lead.Propose(env, a, c)
}

// refuse says where the range is, or what was split off it.
func (m *machine) refuse(env nodes.Env, a replicated.Asker) {
	m.group.lead.Answer(env, a, Moved{Places: m.elsewhere()})
}

func (m *machine) tell(env nodes.Env, a replicated.Asker, r Reply) {
	m.group.lead.Answer(env, a, Executed{Range: m.name, Reply: r})
}

// show answers a read from the state as it is.
func (m *machine) show(ops []Op) Reply {
	results, _ := m.store.run(ops, true)
	return Reply{Results: results}
}

// takeOver makes a leader of the member that leads the group of a range, which takes over what the log says is unfinished.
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

// resign ends the leadership of a range that was given up, and tells those who wait where it is.
func (m *machine) resign(env nodes.Env) {
	if m.lead == nil {
		return
	}
	m.lead = nil
	m.group.lead.Late(env, 0, func(name string, _ *replicated.Waiter) any {
		if what, here := strings.CutPrefix(name, m.wait("")); !here || what == moving {
			return nil
		}
		return Moved{Places: m.elsewhere()}
	})
}

// What follows is called by the machine as entries are applied; on a follower l is nil.

// misdirected tells those who wait for a transaction that it has nothing to do with this range, or not with it alone.
func (l *leader) misdirected(env nodes.Env, id ID) {
	if l != nil {
		l.group.lead.Reply(env, l.outcome(id), func(*replicated.Waiter) any { return Moved{Places: l.elsewhere()} })
	}
}

// reply answers those who wait for a transaction.
func (l *leader) reply(env nodes.Env, id ID, r Reply) {
	if l != nil {
		l.group.lead.Reply(env, l.outcome(id), func(*replicated.Waiter) any { return Executed{Range: l.name, Reply: r} })
	}
}

// drop forgets who waits for a transaction that the log refused.
func (l *leader) drop(id ID) {
	if l != nil {
		l.group.lead.Release(l.outcome(id), func(*replicated.Waiter) bool { return true })
	}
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

// busy says whether a tick may be needed.
func (l *leader) busy() bool {
	return len(l.drives)+len(l.prepared)+len(l.forget)+l.draining+l.spreading > 0
}

// tick moves on what has been silent, and asks for the outcome of parts prepared too long ago.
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
