package multimaster

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A range is moved, split or fenced by an entry in the log of its owning group. Each of these therefore takes effect at one
// point in the range's order of operations, and only once a majority of the group has it on disk. A deposed leader that is
// unaware of the change cannot commit anything that conflicts with it.
//
// To move a range, the owner first offers it to the target group, so that it does not give up a range that no group can take.
// The owner then seals the range under the next epoch and stops serving it. It sends the sealed state, including sessions,
// prepared parts and records, repeatedly until the target has it in its log. In between, the range has no owner. The old group
// keeps a stub that points to the new one. A range that exceeds transfer-bytes travels in parts; see move.go.

// A stage is the state of a group's ownership of a range.
type stage uint8

const (
	owned  stage = iota
	sealed       // given up for the group target, which may not have it yet
	gone         // the target has adopted it; only a stub remains
)

// home returns the group that owns the range in its current epoch, as far as this group knows.
func (m *machine) home() string {
	if m.stage == owned {
		return m.group.Name
	}
	return m.target
}

func (m *machine) n() *node { return m.group.n }

func (m *machine) place() Place { return Place{m.name, m.epoch, m.home()} }

// elsewhere returns the locations of the ranges split off this one and, if it was given up, its own.
func (m *machine) elsewhere() []Place {
	if m.stage == owned {
		return m.children
	}
	return append([]Place{m.place()}, m.children...)
}

// holds reports whether a key belongs to this range.
func (m *machine) holds(key string) bool {
	return m.keyed && m.from <= key && (m.to == "" || key < m.to)
}

func (m *machine) holdsAll(ops []Op) bool {
	for i := range ops {
		op := &ops[i]
		if !m.holds(op.Key) || op.F == Transfer && !m.holds(op.To) || op.F == Find && m.to != "" && (op.To == "" || op.To > m.to) {
			return false
		}
	}
	return true
}

// isHome reports whether this range holds the transaction's lowest key, or is a status group. It assumes that the router chose
// correctly between ranges and status groups; see Layout.Home.
func (m *machine) isHome(ops []Op) bool {
	if !m.keyed {
		return true
	}
	first := ops[0].Key
	for i := range ops {
		first = min(first, ops[i].Key)
		if ops[i].F == Transfer {
			first = min(first, ops[i].To)
		}
	}
	return m.holds(first)
}

// owns records the range's new epoch and emits it as evidence.
func (m *machine) owns(env nodes.Env) {
	m.store.epoch = m.epoch
	m.group.n.learn(m.place())
	env.Emit(Owns{m.place(), m.from, m.to})
}

// fence raises the epoch, unless another command already has.
func (m *machine) fence(env nodes.Env, c *command) Ordered {
	if c.Epoch == m.epoch+1 {
		m.epoch = c.Epoch
		m.owns(env)
		env.Reached("multi-master: a range was fenced")
	}
	return Ordered{Range: m.name, Epoch: m.epoch, Done: true}
}

// seal gives the range up.
func (m *machine) seal(env nodes.Env, c *command) {
	if c.Epoch != m.epoch+1 {
		return
	}
	m.epoch, m.stage, m.target = c.Epoch, sealed, c.To
	if m.move != nil && m.move.to != c.To { // its final pass would give the range a second owner
		m.move = nil
	}
	m.group.n.learn(m.place())
	env.Emit(Sealed{m.name, m.epoch, m.from, m.to})
	env.Reached("multi-master: a range was sealed to be moved")
	m.resign(env)
	m.handOver(env)
}

// handOver sends a sealed range to its next owner, if this member leads the old group.
func (m *machine) handOver(env nodes.Env) {
	if m.group.lead == nil || m.handing {
		return
	}
	if m.early == nil && !m.fits(1) {
		m.sendWindow(env, m.moveTo(m.target))
		return
	}
	m.handing = true
	state := m.early
	if state == nil {
		state = m.state()
	}
	n, from := m.n(), m.group.Name
	n.groups.Ask(env, m.target, Adopt{Group: m.target, Range: m.name, Epoch: m.epoch, State: state}, func(env nodes.Env, answer any) {
		g := n.group(from)
		if g == nil || g.ranges[m.name] == nil {
			return // this replica was stopped
		}
		m := g.ranges[m.name]
		if a, taken := answer.(Adopted); !taken {
			m.handing = false
		} else if g.lead != nil && m.stage == sealed && m.epoch == a.Epoch {
			m.taken(env)
		}
	})
}

// taken replies to the pending move requests and releases the range.
func (m *machine) taken(env nodes.Env) {
	m.group.lead.Reply(env, m.wait(moving+m.target), func(*replicated.Waiter) any { return m.ordered(true, "") })
	c := &command{Kind: release, Epoch: m.epoch}
	if m.bug == noWriteFence {
		m.handed(env, c)
	} else {
		m.propose(env, c)
	}
}

// askAdopt proposes a range to the log of its next owner. Repeated requests lead to only one proposal.
func (g *group) askAdopt(env nodes.Env, a replicated.Asker, b Adopt) {
	if m := g.ranges[b.Range]; m != nil && m.epoch >= b.Epoch {
		g.lead.Answer(env, a, Adopted{Range: b.Range, Epoch: b.Epoch})
	} else if g.lead.Wait(adopting(b.Range, b.Epoch), a, nil) {
		g.propose(env, replicated.Asker{}, b.Range, &command{Kind: adopt, Epoch: b.Epoch, State: b.State})
	}
}

func adopting(name string, epoch uint64) string { return fmt.Sprint("adopt ", name, " ", epoch) }

// adopt makes this group the owner of a range.
func (g *group) adopt(env nodes.Env, c *command) {
	if old := g.ranges[c.Range]; old == nil || old.epoch < c.Epoch {
		m := newMachine(g.n.bug, g.n.layout, c.Range)
		m.load(c.State, g.index)
		g.own(env, m, c.Epoch)
	}
	if g.lead != nil {
		g.lead.Reply(env, adopting(c.Range, c.Epoch), func(*replicated.Waiter) any { return Adopted{Range: c.Range, Epoch: c.Epoch} })
	}
}

// own starts serving a range that has arrived completely.
func (g *group) own(env nodes.Env, m *machine, epoch uint64) {
	g.dropArrival(m.name)
	m.epoch, m.stage, m.target = epoch, owned, ""
	g.put(m)
	m.owns(env)
	m.takeOver(env)
	env.Reached("multi-master: a range was moved")
}

// handed drops the data of a range that its next owner has adopted.
func (m *machine) handed(env nodes.Env, c *command) {
	if m.stage == sealed && m.epoch == c.Epoch {
		m.stage = gone
		m.feed, m.move = feed{}, nil
		env.Emit(Released{m.name, m.epoch})
		if m.bug != serveAfterMove {
			m.clear()
		}
	}
}

// split moves the keys from c.To on into a new range. It does nothing while transactions are in progress here.
func (m *machine) split(env nodes.Env, c *command) {
	busy := len(m.prepared)+len(m.queue) > 0
	for _, r := range m.records {
		busy = busy || r.State == pending
	}
	if busy || c.Epoch != m.epoch+1 || !m.holds(c.To) || c.To <= m.name {
		return
	}
	child := newMachine(m.bug, m.layout, c.To)
	child.to, child.epoch, child.mark = m.to, c.Epoch, m.mark
	// A router that knows the child, but not the ranges that were split off earlier, sends their keys to the child.
	child.children = slices.Clone(m.children)
	m.store.split(c.To, &child.store)
	child.sessions = m.sessions.clone()
	m.move = nil
	m.to, m.epoch = c.To, c.Epoch
	m.group.put(child)
	m.children = append(slices.Clip(m.children), child.place())
	m.owns(env)
	child.owns(env)
	env.Reached("multi-master: a range was split")
	child.takeOver(env)
	if l := m.lead; l != nil {
		if l.spreadTo != "" && child.lead != nil {
			child.lead.spreadTo, child.lead.spreading = l.spreadTo, spreadTicks
		}
		l.parted(env, c.To == l.splitAt, "another split came first")
		l.draining, l.splitAt, l.spreadTo = 0, "", ""
		l.heat = heat{} // it counted keys that are now the child's
	}
}

// The rest of this file runs on leaders.

// spreadTicks is how long a leader tries to move the part that was split off a hot range.
const spreadTicks = 100

// order carries out an admin request on a range, or its next step.
func (l *leader) order(env nodes.Env, a replicated.Asker, o Order) {
	lead := l.group.lead
	answer := func(done bool, why string) { lead.Answer(env, a, l.ordered(done, why)) }
	switch o.Do {
	case "fence":
		c := &command{Kind: fence, Epoch: l.epoch + 1}
		if l.bug == noWriteFence {
			lead.Answer(env, a, l.apply(env, c))
			return
		}
		l.group.propose(env, a, l.name, c)
	case "move":
		switch {
		case o.To == l.group.Name:
			l.stay(env, a, o.Key)
		case l.layout.Group(o.To) == nil:
			answer(false, "there is no group "+o.To)
		default:
			lead.Wait(l.wait(moving+o.To), a, nil)
			l.offer(env, o.To)
		}
	case "split":
		switch {
		case o.To == l.from: // ranges are never merged, so even a deposed leader is right
			answer(true, "")
		case o.To <= l.name:
			answer(false, "nothing is split off below "+l.name)
		default:
			if l.drain(o.To, ""); l.splitAt == o.To {
				lead.Wait(l.wait(parted), a, nil)
			} else {
				answer(false, "another split of the range is in progress")
			}
			l.part(env)
		}
	}
}

// stay handles a request to move a range to its owner. The request supersedes a copy that has not reached the seal.
// The reply waits for a quorum, because a later leader may have moved the range.
func (l *leader) stay(env nodes.Env, a replicated.Asker, key string) {
	l.group.lead.Confirm(env, a, func(nodes.Env) any {
		switch {
		case l.machine.lead != l || !l.holds(key):
			return Moved{Places: l.elsewhere()}
		case l.offered || l.granted > l.epoch:
			return l.ordered(false, "a move of the range to another group is in progress")
		}
		l.move = nil
		return l.ordered(true, "")
	})
}

func (m *machine) ordered(done bool, why string) Ordered {
	return Ordered{Range: m.name, Epoch: m.epoch, Done: done, Why: why}
}

// offer asks another group whether it can take over the range now. If so, it starts the move, unless the range's
// leader or epoch has changed meanwhile.
func (l *leader) offer(env nodes.Env, to string) {
	if l.offered || l.copying() {
		return
	}
	l.offered = true
	if l.bug == serveBeforeMove {
		l.early = l.state()
	}
	epoch := l.epoch
	offer := Offer{Group: to, Range: l.name, Epoch: epoch, Bytes: l.bytes()}
	l.n().groups.Ask(env, to, offer, func(env nodes.Env, answer any) {
		l.offered = false
		if l.machine.lead == l && l.epoch == epoch {
			l.onOffered(env, to, answer)
		}
	})
}

// grant proposes a command that ends the epoch.
func (l *leader) grant(env nodes.Env, c *command) {
	if l.bug == noWriteFence {
		l.apply(env, c)
		return
	}
	l.granted = c.Epoch
	l.propose(env, c)
}

// drain prepares a split at the given key. If spread is not empty, the new range then moves to that group.
func (l *leader) drain(at, spread string) {
	if l.draining == 0 {
		l.draining, l.splitAt, l.spreadTo = l.n().drainTicks, at, spread
	}
}

// part proposes the pending split if no transaction is in progress.
func (l *leader) part(env nodes.Env) {
	if len(l.prepared)+len(l.queue)+len(l.drives) == 0 {
		l.propose(env, &command{Kind: split, Epoch: l.epoch + 1, To: l.splitAt})
	}
}

// parted replies to the pending split requests.
func (l *leader) parted(env nodes.Env, done bool, why string) {
	l.group.lead.Reply(env, l.wait(parted), func(*replicated.Waiter) any { return l.ordered(done, why) })
}

func (l *leader) splitTick(env nodes.Env) {
	if l.draining > 0 {
		if l.part(env); l.draining == 1 {
			l.parted(env, false, "transactions over several ranges were under way all the time")
		}
		l.draining--
	}
	if l.spreading > 0 {
		l.spreading--
		if l.spreading%l.n().resendTicks == 0 {
			l.offer(env, l.spreadTo)
		}
	}
}

// heat counts a leader's recent requests by key.
type heat struct {
	since   int64 // in nanoseconds, by this node's clock
	total   int
	keys    map[string]int
	seconds int // consecutive hot seconds
}

// warm counts a request. It starts a split if the range has been hot for long enough and some key divides the load; a single
// hot key cannot be split. A survive-region range is split only on request, because transactions on both of its parts would
// need two-phase commit across regions.
func (l *leader) warm(env nodes.Env, ops []Op) {
	h := &l.heat
	now := env.Now().UnixNano()
	if age := now - h.since; h.keys == nil || age < 0 || age > 2e9 {
		*h = heat{since: now, keys: map[string]int{}}
	} else if age >= 1e9 {
		hot := 0
		if h.total >= l.n().hotRate {
			hot = h.seconds + 1
		}
		if hot >= l.n().hotFor && l.group.Region != "" && !l.copying() {
			hot = 0
			if at := h.middle(l.name); at != "" && !l.layout.isStatus(at) {
				env.Reached("multi-master: a range became too hot")
				l.drain(at, l.n().neighbour(l.group.Name))
			}
		}
		*h = heat{since: now, keys: map[string]int{}, seconds: hot}
	}
	if i := slices.IndexFunc(ops, func(op Op) bool { return l.holds(op.Key) }); i >= 0 { // it can be split only at its own keys
		h.total++
		h.keys[ops[i].Key]++
	}
}

// middle returns the key that divides the load most evenly, or "" if one side would keep more than 75% of the load.
func (h *heat) middle(name string) string {
	sum, best, at := 0, 0, ""
	for _, key := range slices.Sorted(maps.Keys(h.keys)) {
		if less := min(sum, h.total-sum); less > best && key > name {
			best, at = less, key
		}
		sum += h.keys[key]
	}
	if best*4 < h.total {
		return ""
	}
	return at
}

// neighbour returns the next group of the same region or, for a status group, the next status group.
func (n *node) neighbour(name string) string {
	all := n.layout.Groups()
	at := slices.IndexFunc(all, func(r *Range) bool { return r.Name == name })
	for i := range all {
		if r := all[(at+1+i)%len(all)]; r.Region == all[at].Region {
			return r.Name
		}
	}
	return name
}

// later reports whether m has newer state of a range than the other machine, which may be nil.
func (m *machine) later(than *machine) bool {
	return than == nil || m.epoch > than.epoch || m.epoch == than.epoch && m.stage == owned
}
