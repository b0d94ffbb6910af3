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

	followEach = 3  // ticks between two polls
	silentMost = 2  // unanswered polls after which a PoP switches to the next control node
	wholeEach  = 40 // log records after which the replica is written as a snapshot
)

// A follower maintains a PoP's replica of the control nodes' [World], in memory and on disk.
type follower struct {
	world    World
	known    bool // the PoP has received a complete replica, and so may serve reads from it
	log      nodes.Log
	records  int        // log records since the last snapshot
	controls []nodes.ID // the control nodes, initially nearest first; the PoP polls the first one
	silent   int
	asking   bool

	coreEmpty bool // the control nodes had no data when this PoP last requested the whole state
}

// recover loads the PoP's replica of the global state from disk, and activates its releases. It discards a damaged
// replica, which may lack values that this PoP has already served.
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
			panic("edge: decode the PoP's replica on disk: " + wrong.Error()) // the disk layer has verified the checksum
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

// follow polls a control node for changes to the global state. If the PoP has no replica, follow requests the whole
// state from the leader of the control nodes instead. The PoP may have served values before it lost its replica, and a
// Raft follower may not have those values yet.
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

// ask requests from a control node the changes that the PoP's replica lacks.
func (p *pop) ask(env nodes.Env, control nodes.ID) {
	env.Send(control, Follow{p.world.Index})
}

// heard applies a page of changes from a control node, and requests the next page if there is one. It ignores the page
// if the sender is less up to date than the sender of the previous page. The previous page may omit entries that were
// later overwritten, and an outdated sender cannot supply their new values.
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

// take applies a page of changes to the PoP's replica and syncs them to disk, so that no reply exposes a change that a
// crash could lose. It then activates the new releases.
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
		panic(err) // a World can always be encoded
	}
	at := p.log.Append(data)
	if whole {
		p.log.Snapshot(at, data)
	}
	env.Disk().Sync()
	p.serve(env, part)
}

// serve compiles, tests and activates the releases in the given page of changes. If a release fails its test on this
// PoP, the previous release stays active.
func (p *pop) serve(env nodes.Env, part World) {
	for _, tenant := range slices.Sorted(maps.Keys(part.Releases)) {
		s, why := p.prepare(env, tenant, part.Releases[tenant])
		if why == "" || p.bug == deployUntested {
			p.serves[tenant] = s
		}
	}
}
