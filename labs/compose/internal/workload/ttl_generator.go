package workload

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A tenancy is a lease whose grant was acknowledged.
type tenancy struct {
	key     int64
	id      string
	renewed time.Duration // when the last grant or renewal was sent
	until   time.Duration // when the clients stop renewing the lease
	revoke  bool          // the clients then revoke the lease; otherwise they abandon it
}

// tenants generates the requests of the "ttl" workload. Any client may use any lease, so each lease is used at all
// nodes.
type tenants struct {
	settings
	now      time.Duration // when the last operation ended
	lastKey  int64
	granting int // grants in flight

	kept      []*tenancy // are being renewed
	abandoned []*tenancy // are no longer renewed and have not been seen gone, oldest first
	ended     []*tenancy // the last few that were revoked or seen gone
}

const (
	renewalsPerTTL = 6 // at least, so that a lease survives a few renewals that hang
	endedLeases    = 4 // the capacity of tenants.ended
	finalLeases    = 8 // the number of leases that the final phase follows
)

func ttlGenerator(s settings) generator {
	t := &tenants{settings: s}
	return generator{
		readShare: s.profile.share(0.4),
		next: func(c *labs.Client, of class) any {
			if of == reads {
				return t.query(c.Rand)
			}
			return t.write(c.Rand)
		},
		done:      t.done,
		finalTime: t.expiresWithin(),
	}
}

func (s settings) expiresWithin() time.Duration { return s.seconds("ttl") + s.seconds("grace") }

func (t *tenants) query(r *rand.Rand) any {
	from := [][]*tenancy{t.kept, t.abandoned, t.ended}[r.IntN(3)]
	if len(from) == 0 {
		from = t.kept
	}
	if len(from) == 0 {
		return nil
	}
	l := from[r.IntN(len(from))]
	return alive{l.key, l.id}
}

func (t *tenants) write(r *rand.Rand) any {
	for _, l := range slices.Clone(t.kept) {
		if l.until <= t.now {
			takeLease(&t.kept, l.key)
			if t.abandoned = append(t.abandoned, l); l.revoke {
				return revoke{l.key, l.id}
			}
		}
	}
	var l *tenancy
	if len(t.kept) > 0 {
		l = slices.MinFunc(t.kept, func(a, b *tenancy) int { return cmp.Compare(a.renewed, b.renewed) })
	}
	switch {
	case len(t.ended) > 0 && r.IntN(8) == 0:
		l = t.ended[r.IntN(len(t.ended))]
	case l != nil && t.now-l.renewed >= t.seconds("ttl")/renewalsPerTTL:
	case l == nil || len(t.kept)+t.granting < int(t.values["leases"]):
		t.lastKey++
		t.granting++
		return grant{t.lastKey, t.values["ttl"]}
	}
	l.renewed = t.now
	return renew{l.key, l.id, t.values["ttl"]}
}

func (t *tenants) done(c *labs.Client, op *history.Op) {
	t.now = max(t.now, op.Return)
	switch in := op.In.(type) {
	case grant:
		t.granting--
		if out, ok := op.Out.(leased); ok {
			// Consecutive keys cycle through the ways in which a lease can end, so that even a short run covers all of them.
			// A lease is renewed for at most eight TTLs.
			l := &tenancy{key: in.Key, id: out.ID, renewed: op.Call, until: t.now}
			longest := []time.Duration{8, 0, 1, 4, 8}[in.Key%5] * t.seconds("ttl")
			l.until += time.Duration(c.Rand.Int64N(int64(longest) + 1))
			l.revoke = in.Key%3 == 0 && t.defines("revoke") && t.profile.optional()
			t.kept = append(t.kept, l)
		}
	case renew:
		if leaseGone(op) {
			t.end(takeLease(&t.kept, in.Key))
		}
	case revoke:
		if served(op) {
			t.end(takeLease(&t.abandoned, in.Key))
		}
	case alive:
		if leaseGone(op) { // a kept lease stays, because the reply may be stale
			t.end(takeLease(&t.abandoned, in.Key))
		}
	}
}

func (t *tenants) end(l *tenancy) {
	if l != nil {
		t.ended = append(t.ended[max(0, len(t.ended)-endedLeases+1):], l)
	}
}

// takeLease removes the lease with that key from a list. It returns nil if the list has none.
func takeLease(list *[]*tenancy, key int64) *tenancy {
	i := slices.IndexFunc(*list, func(l *tenancy) bool { return l.key == key })
	if i < 0 {
		return nil
	}
	l := (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return l
}

// expiries is the final phase of the "ttl" workload. It polls every node for some of the leases until they have expired
// or their expiry is overdue.
type expiries struct {
	within   time.Duration
	byClient [][]expiry // a client works on its first expiry
	clock    phaseClock
}

type expiry struct {
	node     nodes.ID
	request  alive
	failures int
}

// newExpiries returns the final phase. Among the leases that no client has seen end, it polls the oldest and the
// newest.
func newExpiries(s settings, ops []history.Op, clients int) finisher {
	var leases []*tenancy
	for i := range ops {
		switch op := &ops[i]; in := op.In.(type) {
		case grant:
			if out, ok := op.Out.(leased); ok {
				leases = append(leases, &tenancy{key: in.Key, id: out.ID})
			}
		case alive:
			if leaseGone(op) {
				takeLease(&leases, in.Key)
			}
		case revoke:
			if served(op) {
				takeLease(&leases, in.Key)
			}
		}
	}
	if len(leases) > finalLeases {
		leases = slices.Delete(leases, finalLeases/2, len(leases)-finalLeases/2)
	}
	f := &expiries{within: s.expiresWithin(), byClient: make([][]expiry, clients)}
	client := 0
	for _, l := range leases {
		for _, node := range s.Nodes {
			f.byClient[client] = append(f.byClient[client], expiry{node: node, request: alive{l.key, l.id}})
			client = (client + 1) % clients
		}
	}
	return f
}

func (f *expiries) next(client int) (labs.Request, bool) {
	if client >= len(f.byClient) || len(f.byClient[client]) == 0 {
		return labs.Request{}, false
	}
	e := f.byClient[client][0]
	return labs.Request{Body: e.request, To: []nodes.ID{e.node}, Rest: firstRest / time.Duration(len(f.byClient[client]))}, true
}

func (f *expiries) done(client int, op *history.Op) {
	f.clock.observe(op)
	e, rest := f.byClient[client][0], f.byClient[client][1:]
	if op.Outcome != history.OK {
		e.failures++
	}
	switch {
	case e.failures >= downAfter:
		rest = slices.DeleteFunc(rest, func(other expiry) bool { return other.node == e.node })
	case !leaseGone(op) && op.Call-f.clock.start <= f.within:
		rest = append(rest, e)
	}
	f.byClient[client] = rest
}
