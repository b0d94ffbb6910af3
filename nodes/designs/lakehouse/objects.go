package lakehouse

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	silent       = 7   // ticks without a reply until a fetch tries the next store, or a put is resent
	avoided      = 100 // ticks for which a store that timed out is tried last
	attempts     = 3   // rounds over an object's stores before a fetch fails
	spared       = 1   // stores that need not have acknowledged an object before its commit is proposed
	keepsMost    = 400 // objects that an engine caches while its tables are small
	keepsPerFile = 6   // objects for each file of the largest table, because a query needs all its files at once
)

// An exchange is an engine's state for object transfers: the uploads and downloads in progress, and the object cache.
type exchange struct {
	puts    []*putting
	fetches []*fetching
	objects map[string]*known
	order   []string         // names of the cached objects, oldest first
	avoid   map[nodes.ID]int // for each store that timed out, the tick until which it is tried last
	largest int              // the most files in any table version that was read
}

// A known is an object in an engine's cache. Its contents are decoded on first use.
type known struct {
	data    []byte
	version *Snapshot
	rows    []row
	shown   []row  // the rows that remain after the deletes up to until
	until   uint64 // the number of the last delete that shown reflects
	far     bool   // the object was fetched from another region
}

// putting is an upload of an object to its stores.
type putting struct {
	Put
	homes []nodes.ID // stores that have not acknowledged it yet
	begun int
	since int // the tick at which it was last sent
	then  func(env nodes.Env, ok bool)
}

// put uploads an object to its stores. It calls the callback with true once all stores but one have acknowledged the
// object. If that does not happen within CommitTimeout, it calls the callback with false.
func (e *engine) put(env nodes.Env, b Put, then func(env nodes.Env, ok bool)) {
	p := &putting{Put: b, homes: Homes(env.Topology(), b.Name, false), begun: e.ticks, then: then}
	e.puts = append(e.puts, p)
	e.remember(b.Name, &known{data: b.Data})
	e.send(env, p)
}

func (e *engine) send(env nodes.Env, p *putting) {
	p.since = e.ticks
	for _, id := range p.homes {
		env.Send(id, p.Put)
	}
}

func (e *engine) stored(env nodes.Env, from nodes.ID, b Stored) {
	for _, p := range slices.Clone(e.puts) {
		if p.Name != b.Name || !slices.Contains(p.homes, from) {
			continue
		}
		p.homes = without(p.homes, from)
		if len(p.homes) == spared {
			e.puts = without(e.puts, p)
			p.then(env, true)
		}
	}
}

// fetching is a download of an object, which all callers that need the object share.
type fetching struct {
	name  string
	asks  []nodes.ID // stores that are still to be tried, in order
	asked nodes.ID   // the store that was tried last, at the tick since
	since int
	none  map[nodes.ID]bool // stores that replied without the object
	then  []func(env nodes.Env, k *known, nowhere bool)
}

// fetch downloads an object, and then runs the callback. The callback's argument k is nil if no store returned the
// object. Its argument "nowhere" is true if all of the object's stores replied that they do not have it.
func (e *engine) fetch(env nodes.Env, name string, then func(env nodes.Env, k *known, nowhere bool)) {
	for _, f := range e.fetches {
		if f.name == name {
			f.then = append(f.then, then)
			return
		}
	}
	f := &fetching{name: name, asks: slices.Repeat(e.nearest(env.Topology(), name), attempts), none: map[nodes.ID]bool{}, then: []func(nodes.Env, *known, bool){then}}
	e.fetches = append(e.fetches, f)
	e.next(env, f)
}

// nearest returns an object's stores, sorted by round-trip time. Stores that recently timed out come last.
func (e *engine) nearest(t nodes.Topology, name string) []nodes.ID {
	all := Homes(t, name, false)
	far := func(id nodes.ID) time.Duration {
		m, _ := t.Member(id)
		if e.avoid[id] > e.ticks {
			return time.Hour
		}
		return t.RoundTrip(m, e.me)
	}
	slices.SortStableFunc(all, func(a, b nodes.ID) int { return cmp.Compare(far(a), far(b)) })
	return all
}

// next sends a fetch to the next store, or fails the fetch if no store is left.
func (e *engine) next(env nodes.Env, f *fetching) {
	if len(f.asks) == 0 {
		e.fetched(env, f, nil, false)
		return
	}
	f.asked, f.asks, f.since = f.asks[0], f.asks[1:], e.ticks
	env.Send(f.asked, Fetch{f.name})
}

// given handles a store's reply to a Fetch. Data whose hash differs from the object's name counts as missing.
func (e *engine) given(env nodes.Env, from nodes.Member, b Given) {
	i := slices.IndexFunc(e.fetches, func(f *fetching) bool { return f.name == b.Name })
	if i < 0 {
		return
	}
	f := e.fetches[i]
	if NameOf(b.Data) == plain(e.bug, b.Name) {
		k := &known{data: b.Data, far: from.Region != e.me.Region}
		e.remember(b.Name, k)
		e.fetched(env, f, k, false)
		return
	}
	f.none[from.ID], f.asks = true, without(f.asks, from.ID)
	if len(f.none) == len(env.Topology().Regions()) {
		e.fetched(env, f, nil, true)
	} else if from.ID == f.asked {
		e.next(env, f)
	}
}

func (e *engine) fetched(env nodes.Env, f *fetching, k *known, nowhere bool) {
	e.fetches = without(e.fetches, f)
	for _, then := range f.then {
		then(env, k, nowhere)
	}
}

// tickObjects resends or fails the uploads that timed out, and moves each download that timed out to the next store.
func (e *engine) tickObjects(env nodes.Env) {
	for _, p := range slices.Clone(e.puts) {
		if e.ticks-p.begun > patience {
			e.puts = without(e.puts, p)
			p.then(env, false)
		} else if e.ticks-p.since > silent {
			e.send(env, p)
		}
	}
	for _, f := range slices.Clone(e.fetches) {
		if e.ticks-f.since > silent {
			env.Reached("lakehouse: a store was silent")
			e.avoid[f.asked] = e.ticks + avoided
			e.next(env, f)
		}
	}
}

// remember adds an object to the cache, and evicts the oldest object if the cache is full.
func (e *engine) remember(name string, k *known) {
	if e.objects[name] == nil {
		e.order = append(e.order, name)
	}
	e.objects[name] = k
	if len(e.order) > max(keepsMost, keepsPerFile*e.largest) {
		delete(e.objects, e.order[0])
		e.order = e.order[1:]
	}
}

// without returns a copy of all from which every occurrence of x is removed.
func without[T comparable](all []T, x T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(y T) bool { return x == y })
}
