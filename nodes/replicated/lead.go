package replicated

import (
	"slices"

	"faultlab/nodes"
)

// TickInterval is the interval at which a [Leader]'s Tick method is called while the leader has pending work.
const TickInterval = tick

// A Leader is a design's leader-only logic, in addition to applying the log. It drives work that the state has started,
// communicates with other groups and services, and replies when a result is available. If a [State] has the method
//
//	Lead(env nodes.Env, l *Lead) Leader
//
// it is called when the member starts to lead, after all earlier committed entries are applied. If a Leader has the method
// Applied(env nodes.Env), that method is called after each entry.
type Leader interface {
	// Asked handles a request that changes the state. It must propose the request, reply to it, or register it as
	// waiting. Otherwise the node panics: see [Lead.Keep].
	Asked(env nodes.Env, a Asker, request any)
	// Told handles a message for the group's leader: see Design.Leader.
	Told(env nodes.Env, message any)
	Tick(env nodes.Env) // every 50 ms while it is busy or requests are waiting
	Busy() bool
	Resign(env nodes.Env) // the member no longer leads, and this Leader is discarded
}

// A Lead holds the state that only a group's leader has, such as the waiting requests. It is discarded when the leadership
// ends, and the waiting requests are then redirected. A member that does not lead has a nil Lead.
type Lead struct {
	Node    *Node // the leading node
	m       *member
	own     Leader               // nil if the design has none
	queue   []proposal           // not yet proposed
	flying  [][]proposal         `inspect:"-"` // proposed, by entry; a leader's entries are applied in the order of their proposal
	polls   []*Waiter            // reads that wait for a result
	waiting map[string][]*Waiter // by the name that they wait for
	memory  Sessions[[]byte]     // the sessions, under the bug DedupInMemory
	seating uint64               // Group.Seated at the time of the last proposed membership change
}

// An Asker identifies one attempt of a request by the sending node, the request number and the attempt number. No reply
// is sent to the zero Asker.
type Asker struct {
	from   nodes.ID
	number uint64
	try    uint64
}

// A Waiter is a request that waits at the leader for its reply.
type Waiter struct {
	Asker
	Request any
	Ticks   int // how long it has waited
}

// A proposal is a request that is to be appended to the Raft log.
type proposal struct {
	Asker
	body any
}

// Propose appends a request to the Raft log. Once the request is applied, its sender receives the result of State.Do.
func (l *Lead) Propose(env nodes.Env, a Asker, request any) {
	l.Node.markHandled(a)
	l.enqueue(proposal{a, request})
	l.propose(env)
}

// enqueue queues a request for the Raft log. The request is proposed at the latest when the node's current handler
// ends.
func (l *Lead) enqueue(p proposal) { l.queue, l.Node.queued = append(l.queue, p), true }

// Answer replies to a request.
func (l *Lead) Answer(env nodes.Env, a Asker, answer any) {
	l.Node.tell(env, a, Relayed{Body: l.Node.words.wrap(answer)})
}

// Wait adds a request to the named wait list, and reports whether it is the only request there so far. A retry of a
// waiting request is not added again.
func (l *Lead) Wait(name string, a Asker, request any) (first bool) {
	l.Node.markHandled(a)
	all := l.waiting[name]
	if i := slices.IndexFunc(all, func(w *Waiter) bool { return w.from == a.from && w.number == a.number }); i >= 0 {
		all[i].try = a.try
		return false
	}
	l.waiting[name] = append(all, &Waiter{Asker: a, Request: request})
	return len(all) == 0
}

// Keep declares that the design itself holds a request and will reply later. A request that is neither held nor answered is a
// bug.
func (l *Lead) Keep(a Asker) { l.Node.markHandled(a) }

// Reply calls the function answer for each request in the named wait list, and sends the result as the reply. If the
// result is nil, the request keeps waiting. Reply reports whether the list had any requests.
func (l *Lead) Reply(env nodes.Env, name string, answer func(*Waiter) any) bool {
	return l.Release(name, func(w *Waiter) bool {
		said := answer(w)
		if said != nil {
			l.Answer(env, w.Asker, said) // the waiter may be this node, which may send new requests immediately
		}
		return said != nil
	})
}

// Release removes from the named wait list each request for which the callback returns true, meaning that the request
// has been or will be answered. It reports whether the list had any requests.
func (l *Lead) Release(name string, over func(*Waiter) bool) bool {
	all := l.waiting[name]
	if len(all) == 0 {
		return false
	}
	delete(l.waiting, name)
	rest := slices.DeleteFunc(slices.Clone(all), over)
	if rest = append(rest, l.waiting[name]...); len(rest) > 0 {
		l.waiting[name] = rest
	}
	return true
}

// Leads reports whether the period of leadership that l belongs to still lasts.
func (l *Lead) Leads() bool { return l.m.lead == l }

// Waiters returns the requests in the named wait list. The caller must not modify them.
func (l *Lead) Waiters(name string) []*Waiter { return l.waiting[name] }

// Late is like [Lead.Reply], for the requests in all wait lists that have waited for at least the given number of
// ticks.
func (l *Lead) Late(env nodes.Env, ticks int, answer func(name string, w *Waiter) any) {
	for _, name := range sortedKeys(l.waiting) {
		l.Reply(env, name, func(w *Waiter) any {
			if w.Ticks < ticks {
				return nil
			}
			return answer(name, w)
		})
	}
}

// Read calls done with true once the state includes every entry that was committed when Read was called. It calls done with
// false if this member does not lead.
func (l *Lead) Read(env nodes.Env, done func(env nodes.Env, ok bool)) { l.m.log.Read(env, done) }

// Confirm performs a linearizable read. Once the state includes every entry that was committed when Confirm was called,
// it replies with the callback's result. If the result is nil, no reply is sent yet.
func (l *Lead) Confirm(env nodes.Env, a Asker, answer func(nodes.Env) any) {
	l.Node.markHandled(a)
	l.m.log.Read(env, func(env nodes.Env, ok bool) {
		if !ok || l.m.lead != l {
			l.Node.tell(env, a, Relayed{Leader: l.m.log.Leader()})
		} else if said := answer(env); said != nil {
			l.Answer(env, a, said)
		}
	})
}

// Holders returns the voters that have an entry of the log on disk, as far as the leader knows.
func (l *Lead) Holders(index uint64) []nodes.ID { return l.m.log.Holders(index) }

// batchBytesMax limits an entry that requests share, because an entry must fit in one message between nodes.
const batchBytesMax = 4 << 20

// propose hands queued requests to the log. While too many entries are uncommitted, requests wait and then share an entry. A
// group thus replies immediately under low load, and writes and sends less under high load.
func (l *Lead) propose(env nodes.Env) {
	for l != nil && len(l.queue) > 0 && (len(l.flying) < l.Node.inFlight || l.Node.batch == 1) {
		batch := l.queue[:l.batchSize()]
		data := l.entry(batch)
		for len(data) > batchBytesMax && len(batch) > 1 {
			batch = batch[:len(batch)/2]
			data = l.entry(batch)
		}
		if err := l.m.log.Propose(env, data); err != nil {
			return // this member no longer leads, and Leading will report that
		}
		if len(batch) > 1 {
			env.Reached("replicated: requests shared an entry")
		}
		l.queue = l.queue[len(batch):]
		l.flying = append(l.flying, batch)
	}
}

// batchSize returns how many queued requests go into the next entry. An [Agreed] gets an entry of its own, because it may make
// a replica drop its state.
func (l *Lead) batchSize() int {
	most := min(len(l.queue), l.Node.batch)
	for i, p := range l.queue[:most] {
		if _, alone := p.body.(Agreed); alone {
			return max(i, 1)
		}
	}
	return most
}

func (l *Lead) entry(batch []proposal) (data []byte) {
	if c := l.Node.d.Entries; c != nil {
		bodies := make([]any, len(batch))
		for i, p := range batch {
			bodies[i] = p.body
		}
		return c.Encode(bodies)
	}
	for _, p := range batch {
		data = append(data, l.Node.words.encode(p.body)...)
	}
	return data
}

// appliedProposals returns the proposals in the entry that is being applied, or nil if this leader has no entry in flight.
func (l *Lead) appliedProposals(requests int) []proposal {
	if l == nil || len(l.flying) == 0 {
		return nil
	}
	batch := l.flying[0]
	l.flying = l.flying[1:]
	if len(batch) != requests {
		panic("replicated: a leader's entries were not applied in the order in which it proposed them")
	}
	return batch
}

// look replies to the waiting reads that now have a result.
func (l *Lead) look(env nodes.Env) {
	if l == nil {
		return
	}
	if o, ok := l.own.(applyObserver); ok {
		o.Applied(env)
	}
	if len(l.polls) == 0 {
		return
	}
	l.polls = slices.DeleteFunc(l.polls, func(p *Waiter) bool {
		answer, _ := l.m.state.Read(p.Request)
		if answer != nil {
			l.Answer(env, p.Asker, answer)
		}
		return answer != nil
	})
}

// busy reports whether the leader has pending work that may need the tick timer.
func (l *Lead) busy() bool {
	return l != nil && (len(l.polls)+len(l.waiting) > 0 || l.own != nil && l.own.Busy())
}

func (l *Lead) tick(env nodes.Env) {
	if !l.busy() {
		return
	}
	l.polls = slices.DeleteFunc(l.polls, func(p *Waiter) bool { // drop reads whose gateway has given up
		p.Ticks++
		_, whole := l.Node.d.patience(l.Node.place(l.m.Name), p.Request)
		return p.Ticks > whole
	})
	for _, all := range l.waiting {
		for _, w := range all {
			w.Ticks++
		}
	}
	if l.own != nil {
		l.own.Tick(env)
	}
}

// resign redirects all waiting requests. Requests that were proposed may still take effect.
func (l *Lead) resign(env nodes.Env) {
	if l.own != nil {
		l.own.Resign(env)
	}
	leader := l.m.log.Leader()
	for _, batch := range l.flying {
		for _, p := range batch {
			l.Node.tell(env, p.Asker, Relayed{Leader: leader, Perhaps: true})
		}
	}
	for _, name := range sortedKeys(l.waiting) {
		for _, w := range l.waiting[name] {
			l.Node.tell(env, w.Asker, Relayed{Leader: leader, Perhaps: true})
		}
	}
	for _, p := range l.queue {
		l.Node.tell(env, p.Asker, Relayed{Leader: leader})
	}
	for _, p := range l.polls {
		l.Node.tell(env, p.Asker, Relayed{Leader: leader})
	}
}
