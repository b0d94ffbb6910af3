package cdn

import (
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	fetchTick   = 50 * time.Millisecond // while an edge waits for a cluster
	silentTicks = 8                     // after which another cluster is asked

	// AvoidFor is the time for which an edge tries a cluster last after that cluster timed out.
	AvoidFor = 10 * time.Second
)

// A fetcher has the parts that are on their way to this cache.
type fetcher struct {
	fetches  []*fetch
	next     uint64
	awake    bool                // the tick is set
	clusters []nodes.ID          // the one of this region first
	avoid    map[nodes.ID]int    // clusters that were silent, until which of the reports
	heard    map[nodes.ID]uint64 // the last number that was given when a cluster last answered
}

// A fetch is one part on its way, for all who wait for it.
type fetch struct {
	key     Want
	id      uint64
	waiters []waiter   // the first of them caused it
	to      []nodes.ID // clusters that are yet to answer, the one that was asked first; nil: the core was asked
	asked   uint64     // the number that was given when a cluster was asked
	quiet   int        // ticks since then
	drained int        // clusters that rejected it because they are drained
	ahead   bool       // nobody has asked for it yet
}

// A waiter is told of a part, which this cache may have stored; nil says that nobody gives it.
type waiter struct {
	Want
	job  *job // of a user; nil: another cache waits, or nobody
	then func(env nodes.Env, p *Part, stored bool)
	// again says that a fetch has failed that it had joined. The first time that tells nothing: it may have begun while the core had
	// no leader.
	again bool
}

// key names a part as it is stored, of an object with that header: by all that its body depends on.
func (c *cache) key(w Want, h Header) Want {
	if !h.Varies || c.bug == forgetsVary {
		w.Lang = ""
	}
	if !c.private(w.Name, h) {
		w.User = ""
	}
	return w
}

// private says whether an object is not stored, and each user gets another.
func (c *cache) private(name string, h Header) bool {
	return h.Private && !(c.bug == cachesPrivate && c.rush[name] >= rush)
}

// header is what this cache knows of an object, which may be old: it says what to ask for and whom, and nothing to users.
func (c *cache) header(name string) Header {
	if x, changed := c.changed[name]; changed {
		return x.Header
	}
	return Founded(name)
}

// part gets a part: from the store, or from further up, once for all who wait.
func (c *cache) part(env nodes.Env, w waiter) {
	k := c.key(w.Want, c.header(w.Name))
	if c.leased(env) || c.bug == staleRefills && !c.edge {
		if p := c.store.get(k); p != nil {
			w.then(env, p, true)
			return
		}
	}
	if !c.edge && c.lost() {
		env.Reached("cdn: a cluster that has lost the core said no at once")
		w.then(env, nil, false)
		return
	}
	i := slices.IndexFunc(c.fetches, func(f *fetch) bool { return f.key == k })
	if i < 0 || c.bug == fetchesEach {
		c.fetch(env, k, w, false)
		return
	}
	env.Reached("cdn: a fetch was for several")
	c.fetches[i].waiters = append(c.fetches[i].waiters, w)
}

// fetch has a part brought: an edge asks clusters, but for what is private, and a cluster asks the core.
func (c *cache) fetch(env nodes.Env, k Want, w waiter, ahead bool) {
	c.next++
	f := &fetch{key: k, id: c.next, waiters: []waiter{w}, ahead: ahead}
	c.fetches = append(c.fetches, f)
	if c.viaClusters(k.Name) {
		f.to = c.route(k.Name)
		c.ask(env, f)
		return
	}
	c.askCore(env, f)
}

func (c *cache) askCore(env nodes.Env, f *fetch) {
	c.n.Ask(env, Core, Read{f.waiters[0].Want, env.ID()}, func(env nodes.Env, answer any) {
		if p, ok := answer.(Part); ok {
			c.arrived(env, f, &p)
		} else {
			c.arrived(env, f, nil)
		}
	})
}

// viaClusters says whether this cache asks clusters for an object, and not the core.
func (c *cache) viaClusters(name string) bool {
	return c.edge && (c.lost() || !c.private(name, c.header(name)))
}

// route lists the clusters to ask for an object: this region's first if it is small, and for a larger one those that a hash
// names, so that each cluster stores a third of these. Who was silent comes last. An edge that has lost the core asks its region's
// alone: the others stand beyond the same cut, or have lost it too.
func (c *cache) route(name string) []nodes.ID {
	if c.lost() {
		return c.clusters[:1]
	}
	all := slices.Clone(c.clusters)
	if c.header(name).Size > PartSize {
		all = rendezvous(name, all)
	}
	slices.SortStableFunc(all, func(a, b nodes.ID) int { return c.avoided(a) - c.avoided(b) })
	return all
}

// avoided is for how many reports more a cluster is asked last. Where all are slow, that sets one apart that never answers.
func (c *cache) avoided(id nodes.ID) int { return max(0, c.avoid[id]-c.reports) }

// ask asks the next cluster for a part, or the core if all clusters are drained. Otherwise the fetch fails.
func (c *cache) ask(env nodes.Env, f *fetch) {
	if f.drained == len(c.clusters) {
		c.askCore(env, f)
		return
	}
	if len(f.to) == 0 {
		c.arrived(env, f, nil)
		return
	}
	c.next++
	f.asked, f.quiet = c.next, 0
	env.Send(f.to[0], Fetch{f.waiters[0].Want, f.id})
	if !c.awake {
		c.awake = true
		env.After(fetchTick, "fetches")
	}
}

// tick asks another cluster where one is silent.
func (c *cache) tick(env nodes.Env) {
	waits := func(f *fetch) bool { return len(f.to) > 0 }
	for _, f := range slices.Clone(c.fetches) {
		if f.quiet++; waits(f) && f.quiet > silentTicks {
			env.Reached("cdn: a cluster was silent")
			if c.heard[f.to[0]] < f.asked { // else it waits for the core, which may take long while an object changes
				c.avoid[f.to[0]] = c.reports + int(AvoidFor/reportEvery)
			}
			c.elsewhere(env, f)
		}
	}
	if c.awake = slices.ContainsFunc(c.fetches, waits); c.awake {
		env.After(fetchTick, "fetches")
	}
}

func (c *cache) elsewhere(env nodes.Env, f *fetch) {
	f.to = f.to[1:]
	c.ask(env, f)
}

// given hears a cluster.
func (c *cache) given(env nodes.Env, from nodes.ID, b Given) {
	c.heard[from] = c.next
	i := slices.IndexFunc(c.fetches, func(f *fetch) bool { return f.id == b.ID })
	if i < 0 {
		return // another one has answered
	}
	f := c.fetches[i]
	switch {
	case b.Part != nil:
		p := *b.Part
		if c.bug == staleRefills {
			p.Position = max(p.Position, c.position)
		}
		c.arrived(env, f, &p)
	case len(f.to) > 0 && f.to[0] == from:
		if b.Drained {
			f.drained++
		}
		c.elsewhere(env, f)
	}
}

// arrived ends a fetch. Whoever caused it gets the part, which was current at some time since then. The others do only if it can
// be stored, and this cache may serve what it stores; else they ask again.
func (c *cache) arrived(env nodes.Env, f *fetch, p *Part) {
	i := slices.Index(c.fetches, f)
	if i < 0 {
		return
	}
	c.fetches = slices.Delete(c.fetches, i, i+1)
	first := f.waiters[0]
	if p == nil {
		for i, w := range f.waiters {
			if i == 0 || w.again || c.bug == firstFails {
				w.then(env, nil, false)
				continue
			}
			w.again = true
			c.part(env, w)
		}
		return
	}
	if x := c.changed[p.Name]; p.Version > c.header(p.Name).Version { // it is news of the object too
		x.Header = p.Header
		c.changed[p.Name] = x
	}
	k := c.key(first.Want, p.Header)
	kept := c.keeps(env, p)
	if kept {
		c.store.put(k, p)
	}
	c.store.Fetched += len(p.Body)
	if f.ahead {
		c.store.Prefetched += len(p.Body)
	}
	first.then(env, p, false)
	for _, w := range f.waiters[1:] {
		if kept && c.leased(env) && c.key(w.Want, p.Header) == k {
			w.then(env, p, false)
			continue
		}
		env.Reached("cdn: a part was for one alone, and fetched again for another")
		c.part(env, w)
	}
}

// keeps says whether a part may be stored: it is for all, and its object has not changed since the core gave it.
func (c *cache) keeps(env nodes.Env, p *Part) bool {
	switch {
	case p.Once || c.private(p.Name, p.Header):
		return false
	case c.changed[p.Name].Position <= p.Position:
		return true
	}
	env.Reached("cdn: an object changed while a part of it was on its way")
	return c.bug == lateFill || c.bug == edgesFirst
}
