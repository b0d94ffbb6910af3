package lakehouse

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	silent       = 7   // ticks after which another store is asked, or the same one again to store
	avoided      = 100 // ticks for which a store that was silent is asked after all others
	attempts     = 3   // rounds over all stores in which somebody was silent
	spared       = 1   // stores that may not have an object yet when a commit names it
	keepsMost    = 400 // objects that an engine remembers while its tables are small
	keepsPerFile = 6   // objects for each file of the largest table, because a query needs all its files at once
)

// An exchange is an engine's dealings with stores.
type exchange struct {
	puts    []*putting
	fetches []*fetching
	objects map[string]*known
	order   []string         // of objects, the oldest first
	avoid   map[nodes.ID]int // stores that were silent, and the tick until which they are asked last
	largest int              // the most files in any table version that was read
}

// A known object is one that this engine has in memory. What it says is worked out at its first use.
type known struct {
	data    []byte
	version *Snapshot
	rows    []row
	shown   []row  // those that were not deleted until then
	until   uint64 // the last delete that holds for it
	far     bool   // it came from another region
}

// putting is an object on its way to its stores.
type putting struct {
	Put
	homes []nodes.ID // that are yet to answer
	begun int
	since int // when they were last asked
	then  func(env nodes.Env, ok bool)
}

// put stores an object, and calls then once enough stores have it, or with false.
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

// fetching is an object on its way from a store, for all who wait for it.
type fetching struct {
	name  string
	asks  []nodes.ID // stores that are yet to be asked, in turn
	asked nodes.ID   // the one that was asked last, and when
	since int
	none  map[nodes.ID]bool // those that do not have it
	then  []func(env nodes.Env, k *known, nowhere bool)
}

// fetch gets an object; nil if no store gives it, and nowhere if all of them say that they do not have it.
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

// nearest are the stores of an object by their distance, those last that were silent of late.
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

// next asks the next store.
func (e *engine) next(env nodes.Env, f *fetching) {
	if len(f.asks) == 0 {
		e.fetched(env, f, nil, false)
		return
	}
	f.asked, f.asks, f.since = f.asks[0], f.asks[1:], e.ticks
	env.Send(f.asked, Fetch{f.name})
}

// given hears a store. What is not what its name says counts as missing.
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

// tickObjects asks again where a store is silent.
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

// remember keeps an object in memory, in place of the oldest.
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

// without returns a list without a value.
func without[T comparable](all []T, x T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(y T) bool { return x == y })
}
