package edge

import (
	"encoding/json"
	"maps"
	"slices"

	"faultlab/nodes"
)

const (
	// FollowEvery is the interval at which a PoP requests changes from a control node.
	FollowEvery = followEach * popTick

	followEach = 3  // ticks
	silentMost = 2  // questions without an answer, after which another control node is asked
	wholeEach  = 40 // records, after which the copy is written as a whole
)

// A follower keeps a PoP's copy of what core has decided.
type follower struct {
	world    World
	known    bool // it has been whole once, and may be shown
	log      nodes.Log
	records  int        // since the copy was written as a whole
	controls []nodes.ID // the nearest first
	silent   int
	asking   bool

	coreEmpty bool // core had no data when this PoP last requested a whole copy
}

// recover reads the copy from disk. One that is damaged is as good as none, for it may lack what was shown.
func (p *pop) recover(env nodes.Env) {
	p.world, p.log = newWorld(), env.Disk().Log("copy")
	snapshot, _, records, err := p.log.Read()
	p.records = len(records)
	if snapshot != nil {
		records = append([][]byte{snapshot}, records...)
	}
	for _, data := range records {
		var part World
		if wrong := json.Unmarshal(data, &part); wrong != nil {
			panic("edge: decode the PoP's replica on disk: " + wrong.Error()) // checksummed below us
		}
		if err == nil {
			p.checkNext(part)
		}
		p.world.take(part)
	}
	if p.known = err == nil && len(records) > 0; !p.known {
		p.world = newWorld()
	}
	p.known = p.known || p.bug == unreadyIsEmpty
	p.checkKnown()
	p.serve(env, p.world)
}

// follow asks for what is new. A PoP without a copy asks the leader of core, since any other may lag behind what was shown here.
func (p *pop) follow(env nodes.Env) {
	if !p.known {
		if !p.asking {
			p.asking = true
			p.n.Ask(env, coreGroup, Follow{}, func(env nodes.Env, answer any) {
				p.asking = false
				w, ok := answer.(World)
				p.coreEmpty = ok && w.Index == 0
				if ok && w.Index > 0 {
					p.known = true
					p.take(env, w)
				}
			})
		}
		return
	}
	if p.silent++; p.silent > silentMost {
		env.Reached("edge: core was asked elsewhere after silence")
		p.controls, p.silent = append(p.controls[1:], p.controls[0]), 0
	}
	p.ask(env, p.controls[0])
}

// ask asks a control node for what is new.
func (p *pop) ask(env nodes.Env, control nodes.ID) {
	env.Send(control, Follow{p.world.Index})
}

// heard takes what a control node says. What was changed again by the time a page was made is not in it, and so a control node
// cannot go on with the pages of another one that was further.
func (p *pop) heard(env nodes.Env, from nodes.ID, part World) {
	p.silent = 0
	p.checkCopy(part)
	if !p.known || part.Index <= p.world.Index || part.Of < p.world.Of {
		return
	}
	if p.take(env, part); part.more() {
		p.ask(env, from)
	}
}

// take adds to the copy. What it shows from now on leaves this node once that is synced.
func (p *pop) take(env nodes.Env, part World) {
	p.checkNext(part)
	p.world.take(part)
	p.checkCopy(part)
	p.records++
	whole := p.records >= wholeEach
	if whole {
		part, p.records = p.world, 0
	}
	data, err := json.Marshal(part)
	if err != nil {
		panic(err) // plain values
	}
	at := p.log.Append(data)
	if whole {
		p.log.Snapshot(at, data)
	}
	env.Disk().Sync()
	p.serve(env, part)
}

// serve prepares what is new in force. Where a release does not run the one before it goes on.
func (p *pop) serve(env nodes.Env, part World) {
	for _, tenant := range slices.Sorted(maps.Keys(part.Releases)) {
		s, why := p.prepare(env, tenant, part.Releases[tenant])
		if why == "" || p.bug == deployUntested {
			p.serves[tenant] = s
		}
	}
}
