package lakehouse

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Kept is the minimum time for which a snapshot is retained after a newer one is committed, unless an administrator
// expires it. Open is how long a commit may stay unfinished, by the leader's clock, before the leader aborts it.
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

// A leader queues commits, expires old snapshots, aborts abandoned commits, and sweeps the stores. Its timers are not
// replicated, so an election only lengthens the time for which snapshots and open commits are kept.
type leader struct {
	c      *catalog
	l      *replicated.Lead
	stores []nodes.ID
	ticks  int
	turns
	open   map[string]int // the tick at which this leader first saw each open commit
	newest uint64         // the newest snapshot that this leader has seen
	newer  []newer        // snapshots whose predecessors have not expired yet, oldest first

	swept int // the tick at which the last sweep started
	lists map[nodes.ID][]Item
}

// newer records the tick at which the leader first saw a snapshot.
type newer struct {
	number uint64
	since  int
}

// Lead returns the [replicated.Leader] that runs while this member leads the catalog.
func (c *catalog) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &leader{c: c, l: l, stores: Stores(env.Topology()), turns: turns{turn: map[string]turn{}}}
	d.Applied(env)
	return d
}

// Asked handles a request at the leader. A Sweep starts at once, a Commit joins the queue, and any other request is
// proposed.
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

// Applied records the time of a new snapshot, and admits the next queued commits.
func (d *leader) Applied(env nodes.Env) {
	if d.c.Newest > d.newest {
		d.newest = d.c.Newest
		d.newer = append(d.newer, newer{d.newest, d.ticks})
	}
	d.admit(env)
}

// Tick admits queued commits, and runs the periodic expiry and sweeps. It finishes a sweep after listWait ticks, even
// if some stores have not replied.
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

// tend proposes to expire the snapshots that were superseded more than keepFor ticks ago, and to abort the commits that
// have been open for more than openFor ticks.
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

// sweep starts a garbage collection by requesting every store's inventory. The catalog must be read after the
// inventories. A commit is opened before its objects are stored, so the catalog then knows the commit of every listed
// object. A new object therefore never looks unused.
func (d *leader) sweep(env nodes.Env) {
	d.swept, d.lists = d.ticks, map[nodes.ID][]Item{}
	for _, id := range d.stores {
		env.Send(id, Inventory{})
	}
}

// Told handles a store's inventory, or an engine's notice that it has abandoned a commit.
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

// judge finishes a sweep, after a linearizable read of the catalog. It makes each store that replied delete its
// unneeded objects, and copy its missing objects from another store.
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

// needs reports whether a store must keep an object. An object is needed while its commit is open or a retained snapshot
// contains it. If the table has reduced replication, the surplus replica is needed only until all required replicas
// exist. The last argument lists the stores that currently hold the object.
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

// Busy always returns true, because the leader needs every tick for its timers.
func (d *leader) Busy() bool { return true }

// Resign does nothing, because all of the leader's state is discarded with it.
func (d *leader) Resign(nodes.Env) {}
