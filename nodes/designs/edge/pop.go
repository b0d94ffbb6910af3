package edge

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/internal/wasm"
	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const (
	popTick   = 100 * time.Millisecond
	ticking   = "tick"
	sureEach  = 400 * time.Millisecond // interval at which a control node checks that it keeps up with core
	sureTimer = "sure"
	slotsMost = 4
	lateMost  = 20 // ticks for which a PoP waits for the reply to a forwarded request
	warmFor   = 50 // bug cold-read-asks-core only: ticks for which a key stays cached

	unsureMost = 3 // failed checks after which a control node may be far behind, and so ignores polls
)

// A pop is the unreplicated part of a node. On a PoP, it serves users. On a control node, it serves the PoPs' polls for
// changes.
type pop struct {
	bug     string
	n       *replicated.Node
	control bool
	unsure  int    // on a control node: checks started since the last one that showed it keeping up
	due     uint64 // the index in the leader's last reply, which a control node must reach by the next reply
	region  string // this node's region
	regions []string
	ticks   int
	follower
	serves   map[string]served // the release that this PoP serves, by tenant
	prepared map[uint64]served // releases that passed their test on this PoP, by version
	memory   wasm.Memory

	slots   [slotsMost]func(nodes.Env) // for each busy slot: the callback to run when it becomes free; nil for a free slot
	waiting []job
	peers   map[nodes.ID]int // the number of busy slots that each other PoP of the region last reported
	told    int
	over    map[uint64]passed
	next    uint64

	led  bool           // this node has led its region at some time since it started
	warm map[string]int // bug cold-read-asks-core only: the tick at which each key was last read
}

// A job is an execution of a tenant's program that is queued until an execution slot is free.
type job struct {
	run  func() time.Duration
	then func(nodes.Env)
}

// A passed is a request that was forwarded to another PoP and has no reply yet.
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

// Start loads a PoP's replica of the global state and starts its tick timer. On a control node, it instead starts the
// periodic check that the node keeps up with its leader.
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

// makeSure checks that this control node keeps up with the leader of the control nodes. A control node can be cut off
// from its peers but remain reachable by PoPs. Such a node must stop serving its outdated state.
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

// Wake handles a timer. On a control node, it calls makeSure. On a PoP, the tick timer triggers the periodic poll for
// changes and reports any change in load to the region's other PoPs. Every other timer on a PoP frees an execution
// slot.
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

// Receive handles a message. All nodes accept admin requests, but only a PoP that is not drained serves users.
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
			// A retry cannot succeed until the tenant deploys again, so the client gets a definite error.
			if no, impossible := said.(replicated.NotYet); impossible {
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
		return // without a reply, the user tries the next PoP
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

// hear handles a message from another node.
func (p *pop) hear(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Follow:
		// A control node that may be behind does not reply, so the PoP switches to another control node.
		if s, there := p.n.State(coreGroup).(*core); there && p.unsure < unsureMost {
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

// get reads a value from the PoP's replica. It replies NotNow if the PoP has no replica yet, unless the control nodes
// are known to have no data.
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

// invoke runs a tenant's module for a request, and commits the module's writes on the control nodes before it replies.
// If all slots are busy and another PoP of the region has reported a free slot, invoke forwards the request to the
// least loaded PoP. passedOn marks a request that was already forwarded, which is not forwarded again.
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

// idlest returns the other PoP of the region that last reported the most free slots, or "" if all reported none.
func (p *pop) idlest() (id nodes.ID) {
	least := slotsMost
	for _, peer := range slices.Sorted(maps.Keys(p.peers)) {
		if p.peers[peer] < least {
			id, least = peer, p.peers[peer]
		}
	}
	return id
}

// busy returns the number of slots in use. A drained PoP counts as full, so that it gets no forwarded requests.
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

// compute calls the first callback, run, as soon as an execution slot is free. That callback returns the duration for
// which the slot stays busy. After that duration, the second callback is called.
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

// free releases slot i, calls its callback, and starts queued jobs.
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
