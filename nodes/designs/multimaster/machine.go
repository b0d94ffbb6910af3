package multimaster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
)

// A machine is the replicated state of one range: its keys, the transactions prepared on them, and the records of the
// transactions that it coordinates. A status group has a machine without keys. The state changes only in apply, which is
// deterministic: the same log gives the same state and the same replies.
//
// Locks. Only prepared transactions hold locks. A later transaction that touches a locked key waits in the queue and holds no
// locks in this range. Among prepared transactions, an older one (by Priority) waits for a younger one. A younger one that
// meets an older one's lock is rejected, and retried with its original priority (wait-die: Rosenkrantz, Stearns and Lewis, TODS
// 1978). A waiter is thus older than the lock holder in every group, so there are no deadlocks.
type machine struct {
	name     string
	bug      string
	layout   *Layout
	keyed    bool // it holds the keys [from, to); an empty to means no upper bound
	from, to string
	epoch    uint64
	stage    stage
	target   string  // the group that it went to, or is going to
	children []Place // ranges split off it or, earlier, off its parent, as of the split
	mark     uint64  // a single-range transaction gets mark+1; see feed.go
	store    store
	sessions sessionTable
	prepared map[ID]*part
	locks    map[string]*part
	queue    []waiter // in the order of the log
	records  map[ID]*record

	feed    feed `inspect:"-"` // its last changes, for analytics replicas; not part of the state
	group   *group
	lead    *leader // nil on a follower
	move    *move   // nil unless this member copies the range to another group in parts
	handing bool    // an Adopt request to the next owner is in flight, or the range has been adopted
	early   []byte  // bug serveBeforeMove: the state to hand over, captured when the range was offered
}

// A part is this range's share of a prepared transaction.
type part struct {
	ID          ID
	Attempt     uint64
	Priority    int64
	Coordinator string
	Ops         []Op
	Mark        uint64 // the range's mark when the part was prepared
	keys        []string
	ticks       int // ticks for which this leader has held it
}

// A waiter is an execute or a prepare that was ordered and waits for locks.
type waiter struct {
	command *command
	keys    []string
}

// A record is a transaction that this group coordinates.
type record struct {
	ID       ID
	Ops      []Op
	Parts    []string // the participants of this attempt, in the order of their keys
	Priority int64
	Attempt  uint64
	State    state
	Reply    Reply
	Mark     uint64 // the mark of its writes, once committed
}

type state uint8

const (
	pending state = iota
	committed
	aborted
)

// newMachine returns an empty range without an upper bound, or the keyless machine of a status group.
func newMachine(bug string, layout *Layout, name string) *machine {
	m := &machine{name: name, bug: bug, layout: layout, keyed: true}
	switch r := layout.Range(name); {
	case r == nil:
		m.from = name
	case layout.Group(name) == r && r.Region == "":
		m.keyed = false
	default:
		m.from = r.From
	}
	m.clear()
	return m
}

func (m *machine) clear() {
	m.store = emptyStore(m.bug, m.holds)
	m.store.epoch = m.epoch
	m.sessions = sessionTable{table: newTable[session]()}
	m.prepared = map[ID]*part{}
	m.locks = map[string]*part{}
	m.queue = nil
	m.records = map[ID]*record{}
}

// apply applies one log entry. A range that has been given up accepts only release, and returns its new location.
func (m *machine) apply(env nodes.Env, c *command) (answer any) {
	if m.stage != owned {
		if c.Kind == release {
			m.handed(env, c)
		}
		return Moved{Places: m.elsewhere()}
	}
	switch c.Kind {
	case execute:
		m.execute(env, c)
	case begin:
		m.begin(env, c)
	case decide:
		m.decide(env, c)
	case forget:
		for _, id := range c.IDs {
			delete(m.records, id)
		}
	case prepare:
		m.prepare(env, c)
	case resolve:
		m.resolve(env, c)
	case fence:
		return m.fence(env, c)
	case seal:
		m.seal(env, c)
	case split:
		m.split(env, c)
	case raise:
		m.raise(c.Mark)
	}
	return nil
}

// execute runs a single-range transaction, or queues it until its keys are free.
func (m *machine) execute(env nodes.Env, c *command) {
	if !m.holdsAll(c.Ops) && m.bug != writePastSplit { // it was split meanwhile
		env.Reached("multi-master: a transaction was ordered after its range was split")
		m.lead.misdirected(env, c)
		return
	}
	if !m.admit(env, c) {
		return
	}
	w := waiter{c, keys(c.Ops, m.holds)}
	if !m.try(env, w) {
		m.queue = append(m.queue, w)
		m.checkWaits(c.Ops, true)
		env.Reached("multi-master: a transaction waited for a lock")
	}
}

// try executes or prepares w's command. It returns false if the command must wait for a lock.
func (m *machine) try(env nodes.Env, w waiter) bool {
	c := w.command
	if c.Kind == execute && m.awaited(c.Ops) {
		return false
	}
	wait := false
	for _, key := range w.keys {
		holder := m.locks[key]
		switch {
		case holder == nil:
		case c.Kind == execute:
			return false
		case m.bug == noGlobalOrder:
		case older(holder.Priority, holder.ID, c.Priority, c.ID):
			env.Reached("multi-master: a younger transaction met an older one's lock")
			m.lead.vote(env, c, Vote{Conflict: true, Reason: abortOlderLock})
			return true
		default:
			wait = true
		}
	}
	switch {
	case wait:
		return false
	case c.Kind == execute:
		m.checkWaits(c.Ops, false)
		results, abort := m.write(c.Ops, m.mark+1, c.Checked)
		m.answer(env, c.ID, c.Ops, Reply{results, abort})
	default:
		m.lock(env, w)
	}
	return true
}

// prepare locks this range's part of a transaction, now or when its keys are free, and votes.
func (m *machine) prepare(env nodes.Env, c *command) {
	defer m.lead.checkAnswered(c, m.lead.votes())
	if m.reused(c) {
		m.lead.vote(env, c, Vote{Reason: abortReused})
		return
	}
	if p := m.prepared[c.ID]; p != nil {
		if p.Attempt == c.Attempt {
			m.voteYes(env, p)
			return
		}
		if p.Attempt < c.Attempt { // so the coordinator gave that attempt up
			m.release(env, p)
		}
	}
	last := m.session(c.ID.Session)
	s, held := &last.Answer, keys(c.Ops, m.holds)
	switch {
	case c.ID.Number < max(last.Number, s.prepared):
		m.lead.vote(env, c, Vote{Reason: AbortStaleSession})
		return
	case uint64(len(held)) != c.Keys:
		m.lead.divided(env, c)
		return
	case c.ID.Number == s.prepared && c.Attempt <= s.attempt:
		if !m.waits(c.ID) { // it was refused, or given up
			m.lead.vote(env, c, Vote{Conflict: true, Reason: "this attempt is over"})
		}
		return
	}
	m.checkAttempt(c, s)
	s.attempted(c)
	m.unqueue(c.ID, c.Attempt)
	w := waiter{c, held}
	done := m.try(env, w)
	if !done {
		m.queue = append(m.queue, w)
		env.Reached("multi-master: an older transaction waited for a younger one's lock")
	}
	m.checkTried(c, done)
}

func (m *machine) lock(env nodes.Env, w waiter) {
	c := w.command
	if _, abort := m.store.execute(c.Ops, true, c.Checked); abort != "" {
		m.lead.vote(env, c, Vote{Reason: abort})
		return
	}
	p := &part{ID: c.ID, Attempt: c.Attempt, Priority: c.Priority, Coordinator: c.Coordinator, Ops: c.Ops, Mark: m.mark, keys: w.keys}
	m.hold(p)
	m.checkLocked(p)
	env.Emit(Locked{m.name, p.Coordinator, p.ID, p.Attempt, p.keys})
	m.voteYes(env, p)
}

// write runs a program and applies its writes with the given mark. It publishes them to the change feed.
func (m *machine) write(ops []Op, mark uint64, checked bool) (results []Result, abort string) {
	m.store.mark, m.store.at = mark, m.group.index
	results, abort = m.store.execute(ops, false, checked)
	for i := range m.store.touched {
		if t := &m.store.touched[i]; t.stored != nil {
			m.publish(written{t.key, t.stored, len(t.before.list)})
		}
	}
	return results, abort
}

func (m *machine) hold(p *part) {
	m.prepared[p.ID] = p
	for _, key := range p.keys {
		if other := m.locks[key]; other != nil && m.bug == "" {
			panic(fmt.Sprintf("key %s of range %s is locked by transaction %v, but %v is about to lock it too",
				key, m.name, other.ID, p.ID))
		}
		m.locks[key] = p
	}
}

func (m *machine) voteYes(env nodes.Env, p *part) {
	if m.lead == nil {
		return
	}
	results, _ := m.store.execute(p.Ops, true, false) // any checks were made when the keys were locked
	m.lead.vote(env, &command{ID: p.ID, Attempt: p.Attempt, Coordinator: p.Coordinator}, Vote{Yes: true, Results: results, Mark: p.Mark})
}

// resolve ends an attempt: it applies the writes if the attempt committed, and releases the locks.
func (m *machine) resolve(env nodes.Env, c *command) {
	if m.reused(c) { // its Prepare is refused, so it holds no lock here
		m.lead.resolved(env, c)
		return
	}
	s := &m.session(c.ID.Session).Answer
	before := *s
	if c.ID.Number > s.prepared || c.ID.Number == s.prepared && c.Attempt > s.attempt {
		s.attempted(c) // so that a late Prepare sees that the attempt is over
	}
	m.unqueue(c.ID, c.Attempt)
	if p := m.prepared[c.ID]; p != nil && p.Attempt <= c.Attempt {
		if c.Commit && p.Attempt == c.Attempt {
			m.raise(max(c.Mark, 1) - 1)
			m.write(p.Ops, c.Mark, false) // same result as at the vote, because the keys were locked
		}
		m.release(env, p)
	}
	m.checkOver(c)
	m.checkResolved(c, before)
	m.lead.resolved(env, c)
}

// release unlocks the keys of p and resumes the queued transactions in log order.
func (m *machine) release(env nodes.Env, p *part) {
	delete(m.prepared, p.ID)
	for _, key := range p.keys {
		if m.locks[key] == p {
			delete(m.locks, key)
		}
	}
	env.Emit(Unlocked{m.name, p.ID, p.Attempt})
	m.lead.unlocked(env) // before a queued transaction locks the keys again
	queue := m.queue
	if m.bug == iteratesMap {
		queue = slices.Clone(queue)
		env.Rand().Shuffle(len(queue), func(i, j int) { queue[i], queue[j] = queue[j], queue[i] })
	}
	m.queue = nil
	for _, w := range queue {
		if !m.try(env, w) {
			m.queue = append(m.queue, w)
		}
	}
	m.lead.unlocked(env)
}

func (m *machine) waits(id ID) bool {
	return slices.ContainsFunc(m.queue, func(w waiter) bool { return w.command.ID == id && w.command.Kind == prepare })
}

func (m *machine) unqueue(id ID, attempt uint64) {
	m.queue = slices.DeleteFunc(m.queue, func(w waiter) bool {
		return w.command.ID == id && w.command.Kind == prepare && w.command.Attempt <= attempt
	})
}

// blocked reports whether a read of these keys must wait for a lock.
func (m *machine) blocked(ops []Op) bool {
	for i := range ops {
		if m.locks[ops[i].Key] != nil {
			return m.bug != readPastLocks
		}
	}
	return m.awaited(ops) && m.bug != readPastLocks
}

// awaited reports whether a prepared transaction has locked a key in the span of a find step. Empty keys are locked like any
// others, which prevents phantom rows.
func (m *machine) awaited(ops []Op) bool {
	for i := range ops {
		if ops[i].F == Find {
			for key := range m.locks {
				if ops[i].Covers(key) {
					return true
				}
			}
		}
	}
	return false
}

// begin creates the record of a transaction that this group coordinates.
func (m *machine) begin(env nodes.Env, c *command) {
	if !m.isHome(c.Ops) { // it was split meanwhile
		m.lead.misdirected(env, c)
		return
	}
	if !m.admit(env, c) || m.records[c.ID] != nil {
		return
	}
	r := &record{ID: c.ID, Ops: c.Ops, Parts: c.Parts, Priority: c.Priority, Attempt: 1}
	m.records[c.ID] = r
	m.lead.drive(env, r)
}

// decide applies a decision to a pending record. Only the first decision in the log for an attempt counts.
func (m *machine) decide(env nodes.Env, c *command) {
	r := m.records[c.ID]
	if r == nil || r.State != pending || r.Attempt != c.Attempt {
		return
	}
	if c.Again {
		r.Attempt++
		r.Parts = c.Parts
		m.lead.again(env, r)
		return
	}
	r.State, r.Reply = aborted, c.Reply
	if c.Commit {
		r.State, r.Mark = committed, c.Mark
	}
	m.answer(env, c.ID, r.Ops, r.Reply)
	m.lead.decided(env, r)
}

// older reports whether transaction a started before b. The ids break ties.
func older(a int64, aID ID, b int64, bID ID) bool {
	if a != b {
		return a < b
	}
	return compareIDs(aID, bID) < 0
}

func compareIDs(a, b ID) int {
	return cmp.Or(strings.Compare(a.Session, b.Session), cmp.Compare(a.Number, b.Number))
}
