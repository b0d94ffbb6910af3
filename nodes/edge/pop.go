package edge

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wasm"
	"faultlab/nodes/wire"
)

const (
	popTick   = 100 * time.Millisecond
	ticking   = "tick"
	sureEach  = 400 * time.Millisecond // a control node asks whether it still hears what core decides
	sureTimer = "sure"
	slotsMost = 4
	lateMost  = 20 // ticks for which a request is awaited that went on to another PoP
	warmFor   = 50 // ticks for which a PoP keeps a key, by mistake

	unsureMost = 3 // questions without an answer, after which a control node may lag far behind
)

// A pop is what a node does beside its part in a log. A control node only tells others what core has decided.
type pop struct {
	bug     string
	n       *replicated.Node
	control bool
	unsure  int    // questions of a control node to core's leader since that has last answered one
	due     uint64 // the index in that answer, which a control node must reach before the next answer
	region  string // its own
	regions []string
	ticks   int
	follower
	serves   map[string]served // by tenant
	prepared map[uint64]served // by version
	memory   wasm.Memory

	slots   [slotsMost]func(nodes.Env) // what follows when a slot is free again; nil: it is
	waiting []job
	peers   map[nodes.ID]int // slots that are taken at the other PoPs of the region
	told    int
	over    map[uint64]passed
	next    uint64

	led  bool           // it has led its region
	warm map[string]int // when keys were last read, by mistake
}

// A job is computing that waits for a slot.
type job struct {
	run  func() time.Duration
	then func(nodes.Env)
}

// passed is a request that went on to another PoP.
type passed struct {
	answer func(nodes.Env, any)
	since  int
}

func newPop(bug string, n *replicated.Node) *pop {
	return &pop{
		bug: bug, n: n, serves: map[string]served{}, prepared: map[uint64]served{}, memory: wasm.Memory{Unwiped: bug == memoryReused},
		peers: map[nodes.ID]int{}, over: map[uint64]passed{}, warm: map[string]int{},
	}
}

func popOf(n *replicated.Node) *pop { return n.Beside().(*pop) }

// Start reads the copy and begins to tick.
func (p *pop) Start(env nodes.Env) {
	t := env.Topology()
	me, _ := t.Member(env.ID())
	p.region, p.control, p.regions, p.next = me.Region, me.Zone == coreGroup, t.Regions(), env.Rand().Uint64()>>16
	if p.control {
		p.makeSure(env)
		return
	}
	for _, id := range Pops(t) {
		if m, _ := t.Member(id); m.Region == me.Region && id != me.ID {
			p.peers[id] = 0
		}
	}
	p.controls = Controls(t)
	far := func(id nodes.ID) time.Duration {
		m, _ := t.Member(id)
		return t.RoundTrip(me, m)
	}
	slices.SortStableFunc(p.controls, func(a, b nodes.ID) int { return cmp.Compare(far(a), far(b)) })
	p.recover(env)
	env.After(popTick, ticking)
}

// makeSure has a control node ask core's leader whether it keeps up. One that is cut off from the others may well be in reach of PoPs.
func (p *pop) makeSure(env nodes.Env) {
	env.After(sureEach, sureTimer)
	p.unsure++
	p.n.Ask(env, coreGroup, Follow{After: math.MaxUint64}, func(_ nodes.Env, answer any) {
		w, told := answer.(World)
		if !told {
			return
		}
		// A node that was removed from core still reaches the leader, but gets no entries.
		if s, there := p.n.State(coreGroup).(*core); there && s.Index >= p.due {
			p.unsure = 0
		}
		p.due = w.Index
	})
}

// Wake follows core and tells the region how busy this PoP is, or frees a slot.
func (p *pop) Wake(env nodes.Env, timer string) {
	if p.control {
		p.makeSure(env)
		return
	}
	if timer != ticking {
		p.free(env, int(timer[0]-'0'))
		return
	}
	env.After(popTick, ticking)
	if p.ticks++; p.ticks%followEach == 0 || !p.known {
		p.follow(env)
	}
	if busy := p.busy(env); busy != p.told {
		p.told = busy
		for _, id := range slices.Sorted(maps.Keys(p.peers)) {
			env.Send(id, Load{busy})
		}
	}
	maps.DeleteFunc(p.over, func(_ uint64, x passed) bool { return p.ticks-x.since > lateMost })
	p.check()
}

// Receive handles a message.
func (p *pop) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); member {
		p.hear(env, m)
		return
	}
	answer := func(env nodes.Env, answer any) {
		if answer != nil {
			env.Send(m.From, answer)
		}
	}
	switch b := m.Body.(type) {
	case Move:
		if !slices.Contains(p.regions, b.To) {
			answer(env, replicated.Refused{Why: "there is no region " + b.To})
			return
		}
		p.n.Seek(env, &route{p: p, object: b.Tenant + "/" + b.Object}, b, answer)
		return
	case Rollback:
		p.n.Ask(env, coreGroup, b, func(env nodes.Env, said any) {
			if no, impossible := said.(replicated.NotYet); impossible { // only another deployment can change that
				said = wire.Error{Code: wire.Precondition, Text: no.Why}
			}
			answer(env, said)
		})
		return
	case Drain:
		p.n.Pass(env, m.From, coreGroup, b)
		return
	}
	if p.control {
		answer(env, wire.Error{Code: wire.NotSupported, Text: "a control node serves no users: ask a PoP"})
		return
	}
	if p.world.Drained[string(env.ID())].Off {
		return // users are to go to the next one
	}
	switch b := m.Body.(type) {
	case Deploy, KVPut:
		p.n.Pass(env, m.From, coreGroup, b)
	case KVGet:
		p.get(env, b, answer)
	case Call:
		b.Depth = 0
		p.call(env, b, p.refuseUnreleased(b.Tenant, answer))
	case Invoke:
		p.invoke(env, b, false, p.refuseUnreleased(b.Tenant, answer))
	}
}

// hear handles what another node says.
func (p *pop) hear(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Follow:
		if s, there := p.n.State(coreGroup).(*core); there && p.unsure < unsureMost { // or it is silent, and the PoP asks another one
			env.Send(m.From, s.since(p.bug, b.After))
		}
	case World:
		p.heard(env, m.From, b)
	case Try:
		_, why := p.prepare(env, b.Tenant, b.Release)
		env.Send(m.From, Tried{b.Version, env.ID(), why})
	case Load:
		p.peers[m.From] = b.Busy
	case Over:
		p.invoke(env, b.Invoke, true, func(env nodes.Env, answer any) {
			back := Back{Number: b.Number}
			switch said := answer.(type) {
			case Returned:
				back.Returned = said
			case replicated.Refused:
				back.Why, back.Refused = said.Why, true
			case replicated.NotNow:
				back.Why = said.Why
			default:
				return
			}
			env.Send(m.From, back)
		})
	case Back:
		x, waits := p.over[b.Number]
		if delete(p.over, b.Number); !waits {
			return
		}
		switch {
		case b.Refused:
			x.answer(env, replicated.Refused{Why: b.Why})
		case b.Why != "":
			x.answer(env, replicated.NotNow{Why: b.Why})
		default:
			x.answer(env, b.Returned)
		}
	}
}

// get reads a value from the copy.
func (p *pop) get(env nodes.Env, b KVGet, answer func(nodes.Env, any)) {
	if !p.known && !p.coreEmpty {
		answer(env, replicated.NotNow{Why: "this PoP has not heard of core yet"})
		return
	}
	key := b.Tenant + "/" + b.Key
	show := func(env nodes.Env) {
		if p.bug == coldReadAsksCore {
			p.warm[key] = p.ticks
		}
		v := p.world.Values[key]
		answer(env, Got{string(env.ID()), v.Text, v.At})
	}
	if read, warm := p.warm[key]; p.bug == coldReadAsksCore && (!warm || p.ticks-read > warmFor) {
		p.n.Ask(env, coreGroup, Follow{After: p.world.Index}, func(env nodes.Env, said any) {
			if _, told := said.(World); told {
				show(env)
			}
		})
		return
	}
	show(env)
}

// invoke has a tenant's guest answer a request.
func (p *pop) invoke(env nodes.Env, b Invoke, passedOn bool, answer func(nodes.Env, any)) {
	if _, ok := nameOf(b.ID); !ok || strings.Contains(b.ID, "/") {
		answer(env, replicated.Refused{Why: "invalid"})
		return
	}
	if to := p.idlest(); p.busy(env) >= slotsMost && !passedOn && to != "" {
		env.Reached("edge: a request went on to another PoP, since all slots were taken")
		p.next++
		p.over[p.next] = passed{answer, p.ticks}
		env.Send(to, Over{p.next, b})
		return
	}
	p.work(env, &task{tenant: b.Tenant, id: b.ID, body: b.Body}, func(env nodes.Env, t *task) {
		returned := Returned{string(env.ID()), t.version, t.steps, t.answer}
		switch {
		case t.late != "":
			answer(env, replicated.NotNow{Why: t.late})
		case t.why != "":
			answer(env, replicated.Refused{Why: t.why})
		case len(t.puts) == 0:
			answer(env, returned)
		default:
			write := written(b.ID, t.puts)
			write.Digest = uint64(intake.DigestOf(b.Tenant, b.Body))
			p.n.Ask(env, coreGroup, write, func(env nodes.Env, said any) {
				switch first := said.(type) {
				case Put: // the first attempt was logged without a digest
					said = returned
				case wrote:
					said = returned
					if first.Digest != write.Digest {
						said = replicated.Refused{Why: reusedID}
					}
				}
				answer(env, said)
			})
		}
	})
}

// idlest is the PoP of the region with the most free slots, "" if none has any.
func (p *pop) idlest() (id nodes.ID) {
	least := slotsMost
	for _, peer := range slices.Sorted(maps.Keys(p.peers)) {
		if p.peers[peer] < least {
			id, least = peer, p.peers[peer]
		}
	}
	return id
}

// busy is how many slots are taken; all, if this PoP has withdrawn.
func (p *pop) busy(env nodes.Env) (n int) {
	if p.world.Drained[string(env.ID())].Off {
		return slotsMost
	}
	for _, taken := range p.slots {
		if taken != nil {
			n++
		}
	}
	return n
}

// compute runs something once there is a slot for it, and then goes on when the time is over that it takes.
func (p *pop) compute(env nodes.Env, run func() time.Duration, then func(nodes.Env)) {
	for i := range p.slots {
		if p.slots[i] == nil {
			p.slots[i] = then
			env.After(run(), string(rune('0'+i)))
			return
		}
	}
	p.waiting = append(p.waiting, job{run, then})
}

// free ends the time of a slot.
func (p *pop) free(env nodes.Env, i int) {
	then := p.slots[i]
	p.slots[i] = nil
	then(env)
	for len(p.waiting) > 0 && slices.ContainsFunc(p.slots[:], func(f func(nodes.Env)) bool { return f == nil }) {
		next := p.waiting[0]
		p.waiting = p.waiting[1:]
		p.compute(env, next.run, next.then)
	}
}
