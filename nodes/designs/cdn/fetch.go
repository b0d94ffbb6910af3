package cdn

import (
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	fetchTick   = 50 * time.Millisecond // interval of the timer that runs while an edge waits for a regional cache
	silentTicks = 8                     // ticks without a reply after which an edge tries the next regional cache

	// AvoidFor is the time for which an edge tries a regional cache last after that regional cache timed out.
	AvoidFor = 10 * time.Second
)

// A fetcher tracks the fetches that a cache has in flight.
type fetcher struct {
	fetches  []*fetch
	next     uint64
	awake    bool                // the timer "fetches" is set
	clusters []nodes.ID          // all regional caches, nearest first
	avoid    map[nodes.ID]int    // by regional cache that timed out: it is tried last until cache.reports has this value
	heard    map[nodes.ID]uint64 // for each regional cache: the value of next when its last reply arrived
}

// A fetch is one request for a part. All waiters for that part share it.
type fetch struct {
	key     Want
	id      uint64
	waiters []waiter   // the first waiter started the fetch
	to      []nodes.ID // the regional cache being tried, then the untried ones; empty for a read of the origin
	asked   uint64     // the value of fetcher.next when the request was sent to to[0]
	quiet   int        // ticks since that request
	drained int        // regional caches that rejected it because they are drained
	ahead   bool       // this is a prefetch
}

// A waiter is a pending request for a part. Its callback, waiter.then, receives the part, or nil if the fetch failed.
// The callback's argument stored is true if the part came from this cache's store.
type waiter struct {
	Want
	job  *job // the user's get; nil for a prefetch, and at a regional cache
	then func(env nodes.Env, p *Part, stored bool)
	// again is true if this waiter has already joined a fetch that failed. One such failure is not final, because that
	// fetch may have started while the origin had no leader.
	again bool
}

// key returns the key under which a part of an object with the header h is stored. The key includes the language and
// the user only if the body depends on them.
func (c *cache) key(w Want, h Header) Want {
	if !h.Varies || c.bug == forgetsVary {
		w.Lang = ""
	}
	if !c.private(w.Name, h) {
		w.User = ""
	}
	return w
}

// private reports whether an object differs for each user, and so must not be stored.
func (c *cache) private(name string, h Header) bool {
	return h.Private && !(c.bug == cachesPrivate && c.rush[name] >= rush)
}

// header returns the latest header of an object that this cache knows. The header may be outdated, so it is used only
// to choose keys and routes, and is never sent to users.
func (c *cache) header(name string) Header {
	if x, changed := c.changed[name]; changed {
		return x.Header
	}
	return Founded(name)
}

// part obtains the part that the waiter w requests, and passes it to the callback w.then. If this cache holds a lease,
// the part is first looked up in the store. After a miss, or without a lease, w joins the part's in-flight fetch or
// starts a new fetch. A regional cache that has lost contact with the origin fails the request instead of fetching.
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

// fetch starts a fetch of the part k, from the regional caches or from the origin: see viaClusters. ahead marks a
// prefetch.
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

// viaClusters reports whether this cache fetches an object from regional caches rather than from the origin. Only edges
// do. An edge reads private objects directly from the origin, unless it has lost contact with the origin.
func (c *cache) viaClusters(name string) bool {
	return c.edge && (c.lost() || !c.private(name, c.header(name)))
}

// route returns the regional caches to try for an object, in order. For an object of one part, the region's own
// regional cache comes first. For a larger object, a hash determines the order, so that each regional cache stores a
// third of such objects. Regional caches that recently timed out come last.
//
// An edge that has lost contact with the origin tries only its own region's regional cache. The other regional caches
// are either behind the same partition or have lost the origin too.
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

// avoided returns the remaining penalty of a regional cache that has timed out, in report intervals. A regional cache
// with a penalty is tried last. The result is 0 if there is no penalty. A more recent timeout gives a higher result.
func (c *cache) avoided(id nodes.ID) int { return max(0, c.avoid[id]-c.reports) }

// ask sends a fetch to its next regional cache, or to the origin if all regional caches are drained. If no regional
// cache is left to try, the fetch fails.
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

// tick moves each fetch that has timed out to its next regional cache. It sets the timer again while any fetch waits
// for a regional cache.
func (c *cache) tick(env nodes.Env) {
	waits := func(f *fetch) bool { return len(f.to) > 0 }
	for _, f := range slices.Clone(c.fetches) {
		if f.quiet++; waits(f) && f.quiet > silentTicks {
			env.Reached("cdn: a cluster was silent")
			// Avoid the regional cache only if it has sent no reply at all since this request. Otherwise it is alive
			// and is waiting for the origin, which can be slow while an object changes.
			if c.heard[f.to[0]] < f.asked {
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

// given handles a regional cache's reply to a fetch. A reply that contains the part completes the fetch. If the
// currently selected regional cache replies without the part, the fetch moves to the next regional cache.
func (c *cache) given(env nodes.Env, from nodes.ID, b Given) {
	c.heard[from] = c.next
	i := slices.IndexFunc(c.fetches, func(f *fetch) bool { return f.id == b.ID })
	if i < 0 {
		return // the fetch has already ended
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

// arrived completes the fetch f with the part p. The first waiter always gets p, because p was current at some time
// after that waiter's request started. A later waiter gets p only if this cache holds a lease and has stored p under
// that waiter's key. Otherwise the later waiter fetches again. If the fetch failed, p is nil: the first waiter fails,
// and each later waiter retries once.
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
	if x := c.changed[p.Name]; p.Version > c.header(p.Name).Version { // the part reveals a newer version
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

// keeps reports whether a part may be stored. The part must be cacheable and public, and this cache must know of no
// change to the object since the origin served the part.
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
