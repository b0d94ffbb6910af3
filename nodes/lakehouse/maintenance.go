package lakehouse

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Kept is how long a snapshot is kept at least once there is a newer one, and Open how long a commit may take.
const (
	Kept = 30 * time.Second
	Open = 10 * time.Second
)

// Intervals of the catalog's leader, in ticks.
const (
	tendEvery  = 20                        // between two checks for expired snapshots and commits
	sweepEvery = 100                       // between two sweeps of the stores
	listWait   = 16                        // for the stores' inventories
	keepFor    = int(Kept/tick)*11/10 + 10 // at least Kept, even if the leader's clock is 10% fast
	openFor    = int(Open / tick)
)

// Upper bounds on the housekeeping of a stable leader, by its own clock.
const (
	// ExpiresWithin is the time from a new snapshot until the one before it expires.
	ExpiresWithin = time.Duration(keepFor+tendEvery) * tick
	// SweptWithin is the time, beyond Open, until the objects of an abandoned commit are deleted.
	SweptWithin = (2*tendEvery + sweepEvery) * tick
)

// A leader ends old snapshots, closes commits that nobody finishes, and sweeps the stores. What it counts by is lost with it, so that
// after an election all is kept for longer.
type leader struct {
	c      *catalog
	l      *replicated.Lead
	stores []nodes.ID
	ticks  int
	turns
	open   map[string]int // when it first saw a commit under way
	newest uint64         // snapshot that it has seen
	newer  []newer        // those whose parents are yet to end

	swept int // when the last sweep began
	lists map[nodes.ID][]Item
}

// newer says when there was a snapshot, at the latest.
type newer struct {
	number uint64
	since  int
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (c *catalog) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &leader{c: c, l: l, stores: Stores(env.Topology()), turns: turns{turn: map[string]turn{}}}
	d.Applied(env)
	return d
}

// Asked begins a sweep, and puts what changes something in the log, commits in their turn.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Sweep:
		d.sweep(env)
		d.l.Answer(env, a, replicated.Done{})
	case Commit:
		d.l.Keep(a)
		d.queue(a, b)
		d.admit(env)
	default:
		d.l.Propose(env, a, request)
	}
}

// Applied notes when there is a newer snapshot, and lets the next commits have their turn.
func (d *leader) Applied(env nodes.Env) {
	if d.c.Newest > d.newest {
		d.newest = d.c.Newest
		d.newer = append(d.newer, newer{d.newest, d.ticks})
	}
	d.admit(env)
}

// Tick does what is due.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	d.admit(env)
	if d.ticks%tendEvery == 0 {
		d.tend(env)
	}
	switch {
	case d.lists != nil && d.ticks-d.swept > listWait:
		d.judge(env)
	case d.ticks-d.swept >= sweepEvery:
		d.sweep(env)
	}
}

// tend ends the snapshots and the commits whose time is over.
func (d *leader) tend(env nodes.Env) {
	var b Tend
	open := map[string]int{}
	for _, id := range sorted(d.c.Open) {
		since, seen := d.open[id]
		if !seen {
			since = d.ticks
		}
		open[id] = since
		if d.ticks-since > openFor && d.c.bug != neverClosed {
			b.Close = append(b.Close, id)
		}
	}
	d.open = open
	for len(d.newer) > 0 && d.ticks-d.newer[0].since > keepFor {
		b.Oldest = d.newer[0].number
		d.newer = d.newer[1:]
	}
	if b.Oldest > 0 || len(b.Close) > 0 {
		d.l.Propose(env, replicated.Asker{}, b)
	}
}

// sweep asks the stores what they have. Only then is it looked up what the catalog names: what is stored was promised before, so that
// nothing can seem unused which was not yet there to be named.
func (d *leader) sweep(env nodes.Env) {
	d.swept, d.lists = d.ticks, map[nodes.ID][]Item{}
	for _, id := range d.stores {
		env.Send(id, Inventory{})
	}
}

// Told hears what a store has, or that an engine has given a commit up.
func (d *leader) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Leave:
		d.leave(env, b.Commit)
	case Listed:
		if d.lists == nil {
			return
		}
		if d.lists[b.Store] = b.Objects; len(d.lists) == len(d.stores) {
			d.judge(env)
		}
	}
}

// judge has each store that answered forget what is of no use, and copy what it lacks.
func (d *leader) judge(env nodes.Env) {
	lists := d.lists
	d.lists = nil
	d.l.Read(env, func(env nodes.Env, ok bool) {
		if !ok {
			return
		}
		has := map[string][]nodes.ID{}
		for _, id := range d.stores {
			for _, item := range lists[id] {
				has[item.Name] = append(has[item.Name], id)
			}
		}
		swept := Swept{Stores: len(lists), Open: len(d.c.Open)}
		for _, id := range d.stores {
			var drop []string
			for _, item := range lists[id] {
				if !d.c.needs(env.Topology(), id, item, has[item.Name]) {
					drop = append(drop, item.Name)
				}
			}
			d.checkDrop(env.Topology(), id, lists[id], drop)
			if len(drop) > 0 {
				env.Reached("lakehouse: a store was told to forget objects")
				env.Send(id, Drop{drop})
			}
		}
		for _, name := range sorted(d.c.Objects) {
			for _, id := range Homes(env.Topology(), name, d.c.Cold[d.c.Objects[name].Table]) {
				if _, answered := lists[id]; answered && len(has[name]) > 0 && !slices.Contains(has[name], id) {
					env.Reached("lakehouse: an object was copied to where it was missing")
					env.Send(id, Copy{name, has[name][0]})
					swept.Copied++
				}
			}
		}
		env.Emit(swept)
	})
}

// needs says whether a store is to keep an object: a kept snapshot has it, or its commit is under way. That of a cold table goes from
// where it is not at home, once it is at home everywhere else.
func (c *catalog) needs(t nodes.Topology, store nodes.ID, item Item, has []nodes.ID) bool {
	if c.Open[item.Commit] && c.bug != takesUnborn {
		return true
	}
	x, known := c.Objects[item.Name]
	if !known {
		return false
	}
	homes := Homes(t, item.Name, c.Cold[x.Table])
	return slices.Contains(homes, store) || slices.ContainsFunc(homes, func(id nodes.ID) bool { return !slices.Contains(has, id) })
}

// Busy has the leader count ticks.
func (d *leader) Busy() bool { return true }

// Resign forgets all.
func (d *leader) Resign(nodes.Env) {}
