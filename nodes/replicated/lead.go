package replicated

import (
	"slices"

	"faultlab/nodes"
)

// TickInterval is the interval at which a busy [Leader]'s Tick is called.
const TickInterval = tick

// A Leader is what a design has the leader of a group do beside what the log says: it drives on what the state has begun,
// speaks with other groups and services, and answers when there is something to tell. A [State] that has the method
//
//	Lead(env nodes.Env, l *Lead) Leader
//
// is asked for one when its member begins to lead, with all that was committed before applied. One that has the method
// Applied(env nodes.Env) is called after each entry.
type Leader interface {
	// Asked begins a request that changes something: it proposes what is to be done, answers, or has who asks wait. A node whose
	// leader forgets who asks panics: see Lead.Keep.
	Asked(env nodes.Env, a Asker, request any)
	// Told takes a message that is for whoever leads the group: see Design.Leader.
	Told(env nodes.Env, message any)
	Tick(env nodes.Env) // every 50 ms while it is busy, or somebody waits
	Busy() bool
	Resign(env nodes.Env) // it leads no more, and what it knew is lost
}

// A Lead is the leadership of a group, and what only its leader knows: who waits for what. It is lost with the leadership,
// and then those who wait are told to look elsewhere. A nil one is that of a member that does not lead.
type Lead struct {
	Node    *Node // the one that leads
	m       *member
	own     Leader               // nil if the design has none
	queue   []proposal           // not yet proposed
	flying  [][]proposal         // proposed, by entry, in their order: a leader's entries are applied in the order that it proposed them
	polls   []*Waiter            // reads that wait for something to tell
	waiting map[string][]*Waiter // by what they wait for
	memory  Sessions[[]byte]     // of sessions, by mistake
	seating uint64               // the last change of members when another one was proposed
}

// An Asker is a node, its number for a request, and which of its tries this is. The zero Asker is nobody.
type Asker struct {
	from   nodes.ID
	number uint64
	try    uint64
}

// A Waiter is somebody who waits at the leader for an answer.
type Waiter struct {
	Asker
	Request any
	Ticks   int // for which it has waited
}

// A proposal is a request for the log.
type proposal struct {
	Asker
	body any
}

// Propose puts a request in the log. Whoever asks is told what State.Do answers, once it is done.
func (l *Lead) Propose(env nodes.Env, a Asker, request any) {
	l.Node.heed(a)
	l.enqueue(proposal{a, request})
	l.propose(env)
}

// enqueue keeps a request for the log. It is proposed at the end of the call, if it is not before.
func (l *Lead) enqueue(p proposal) { l.queue, l.Node.queued = append(l.queue, p), true }

// Answer answers a request.
func (l *Lead) Answer(env nodes.Env, a Asker, answer any) {
	l.Node.tell(env, a, Relayed{Body: l.Node.words.wrap(answer)})
}

// Wait has somebody wait under a name. It says whether nobody did before; who asks again waits once.
func (l *Lead) Wait(name string, a Asker, request any) (first bool) {
	l.Node.heed(a)
	all := l.waiting[name]
	if i := slices.IndexFunc(all, func(w *Waiter) bool { return w.from == a.from && w.number == a.number }); i >= 0 {
		all[i].try = a.try
		return false
	}
	l.waiting[name] = append(all, &Waiter{Asker: a, Request: request})
	return len(all) == 0
}

// Keep says that the design itself keeps who asks, and answers later. Who neither waits so nor is answered is a mistake.
func (l *Lead) Keep(a Asker) { l.Node.heed(a) }

// Reply answers those who wait under a name. Who is given nil waits on. It says whether anybody waited.
func (l *Lead) Reply(env nodes.Env, name string, answer func(*Waiter) any) bool {
	return l.Release(name, func(w *Waiter) bool {
		said := answer(w)
		if said != nil {
			l.Answer(env, w.Asker, said) // to this node too, which may ask for more at once
		}
		return said != nil
	})
}

// Release has those wait no more under a name of whom over says that they are answered, or will be. It says whether anybody
// waited.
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

// Leads says whether this leadership is the one of now.
func (l *Lead) Leads() bool { return l.m.lead == l }

// Waiters returns those who wait under a name. Nobody may change them.
func (l *Lead) Waiters(name string) []*Waiter { return l.waiting[name] }

// Late is Reply for all who have waited for so many ticks.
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

// Read calls done once the state has all that was committed when Read was called; with false if this member does not lead.
func (l *Lead) Read(env nodes.Env, done func(env nodes.Env, ok bool)) { l.m.log.Read(env, done) }

// Confirm answers a request with what answer returns, once the state has all that was committed when Confirm was called. With
// nil the request is not answered yet.
func (l *Lead) Confirm(env nodes.Env, a Asker, answer func(nodes.Env) any) {
	l.Node.heed(a)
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

// propose hands queued requests to the log. While too many entries are uncommitted, requests wait and then share an entry:
// so a group under low load answers at once, and one under high load writes and sends less.
func (l *Lead) propose(env nodes.Env) {
	for l != nil && len(l.queue) > 0 && (len(l.flying) < l.Node.inFlight || l.Node.batch == 1) {
		batch := l.queue[:l.together()]
		if err := l.m.log.Propose(env, l.entry(batch)); err != nil {
			return // it has ceased to lead, and will be told so
		}
		if len(batch) > 1 {
			env.Reached("replicated: requests shared an entry")
		}
		l.queue = l.queue[len(batch):]
		l.flying = append(l.flying, batch)
	}
}

// together is how many of those that wait go in one entry: an [Agreed] has one to itself, since it may end a replica's state.
func (l *Lead) together() int {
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

// landed returns those who wait for what is in the entry that is being applied; nil if nobody can.
func (l *Lead) landed(requests int) []proposal {
	if l == nil || len(l.flying) == 0 {
		return nil
	}
	batch := l.flying[0]
	l.flying = l.flying[1:]
	if len(batch) != requests {
		panic("replicated: a leader's entries were applied in another order than it proposed them")
	}
	return batch
}

// look answers the polls that have something to tell now.
func (l *Lead) look(env nodes.Env) {
	if l == nil {
		return
	}
	if o, told := l.own.(interface{ Applied(nodes.Env) }); told {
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

// busy says whether a tick may be needed.
func (l *Lead) busy() bool {
	return l != nil && (len(l.polls)+len(l.waiting) > 0 || l.own != nil && l.own.Busy())
}

func (l *Lead) tick(env nodes.Env) {
	if !l.busy() {
		return
	}
	l.polls = slices.DeleteFunc(l.polls, func(p *Waiter) bool { // whoever asked has given up by then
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

// resign tells those who wait to look elsewhere. What was proposed may be done yet.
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
