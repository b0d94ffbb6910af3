package cdn

import (
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// If a cache does not confirm a change, the leader waits. For a publish, it waits until the cache's lease has expired.
// For a purge, it waits until the cache may no longer serve stale copies either. Both waits have a margin of 25% plus
// two ticks, because clocks drift.
const (
	tick       = 50 * time.Millisecond // the interval between calls of Tick
	leaseTicks = int(Lease*5/4/tick) + 2
	staleTicks = int((Lease+Stale)*5/4/tick) + 2
)

// inFlightTicks is how long the leader assumes that a part which it has served is still on its way to the cache. It is
// shorter than the time after which a cache retries, so the retry that follows a lost reply is served.
const inFlightTicks = 4

// A leader is the origin's leader-only logic. It tracks each cache's lease and the changes that the cache has
// confirmed. A new leader assumes the worst case, in which every cache has just been granted a lease.
type leader struct {
	s      *state
	l      *replicated.Lead
	caches []nodes.ID
	ticks  int

	leased  map[nodes.ID]int    // the tick at which each cache was last granted a lease
	dropped map[nodes.ID]uint64 // the position up to which each cache has dropped outdated copies
	told    uint64              // the position up to which changes have been pushed to all caches

	inFlight map[Served]int // the tick at which each cacheable part was served; kept for inFlightTicks

	wanted   []any             // publishes and purges that have not been proposed yet
	sent     map[string]string // the ID of the last proposed publish of each object
	purges   []string          // IDs of the purges for which a client waits
	since    map[string]int    // by ID: the tick at which this leader started to wait for the caches
	finished map[string]bool
}

// Lead returns the origin's leader-only logic: see [replicated.Leader].
func (s *state) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &leader{
		s: s, l: l, caches: Caches(env.Topology()), told: s.Position,
		leased: map[nodes.ID]int{}, dropped: map[nodes.ID]uint64{}, since: map[string]int{}, finished: map[string]bool{}, sent: map[string]string{},
		inFlight: map[Served]int{},
	}
	if s.bug == forgetsLeases {
		d.ticks = staleTicks // a cache that is not in d.leased looks as if its lease had expired long ago
	}
	return d
}

// Asked handles a request at the leader. It serves a cache's [Follow] or [Read] as a linearizable read, and validates
// and starts a [Publish] or a [Purge].
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Follow:
		d.l.Confirm(env, a, func(env nodes.Env) any {
			d.leased[b.Cache] = d.ticks
			d.heard(env, b.Cache, b.Since)
			return d.s.changes(b.Since)
		})
	case Read:
		d.l.Confirm(env, a, func(env nodes.Env) any {
			p := d.s.part(b.Want)
			served := Served{Want: p.Want, By: b.By, Changed: d.s.object(b.Name).Changed, Once: p.Once}
			if !d.admit(served) {
				env.Reached("cdn: the core dropped a duplicate fetch")
				return nil
			}
			env.Emit(served)
			return p
		})
	case Publish:
		if why := b.wrong(); why != "" {
			d.l.Answer(env, a, replicated.Refused{Why: why})
			return
		}
		d.begin(env, a, b.ID, b)
	case Purge:
		if b.ID == "" || b.Name == "" && b.Tag == "" && !b.All {
			d.l.Answer(env, a, replicated.Refused{Why: "a purge has an id, and names an object, a tag or all"})
			return
		}
		d.begin(env, a, b.ID, b)
	}
}

// admit reports whether the leader should serve a part. It returns false if the leader served the same cacheable part
// to the same cache less than inFlightTicks ticks ago. A cache runs only one fetch per part at a time, so such a
// request is usually a duplicate. Duplicates arise when a pause, a delay or a lost quorum queues a request together
// with its retries. A cache that still lacks the part retries. A dropped request does not restart the period, so no
// cache starves.
func (d *leader) admit(s Served) bool {
	if s.Once || s.User != "" || d.s.bug == fetchesEach { // each request needs a fetch of its own
		return true
	}
	if _, duplicate := d.inFlight[s]; duplicate {
		return false
	}
	d.inFlight[s] = d.ticks
	return true
}

// wrong returns the reason why a publish is invalid, or "" if it is valid.
func (b Publish) wrong() string {
	switch {
	case b.ID == "" || b.Name == "":
		return "a publish has an id, and names an object"
	case b.Size < 1 || b.Size > MostSize:
		return "a body has 1 to 32768 bytes"
	case slices.ContainsFunc(b.Vary, func(v string) bool { return v != "lang" }):
		return "a body can vary with lang alone"
	}
	return ""
}

func (d *leader) begin(env nodes.Env, a replicated.Asker, id string, request any) {
	if d.reusesID(id, request) {
		d.l.Answer(env, a, replicated.Refused{Why: "another request had this id"})
		return
	}
	entry := request
	if b, purges := request.(Purge); purges {
		entry = purgeEntry(b)
		if !slices.Contains(d.purges, id) {
			d.purges = append(d.purges, id)
		}
	}
	first := d.l.Wait(id, a, request)
	if _, known := d.s.Works[id]; !known && first {
		d.wanted = append(d.wanted, entry)
		d.propose(env)
	}
	d.settle(env)
	d.checkTold(id)
}

// propose proposes the queued publishes and purges. A publish stays queued while another publish of the same object is
// in progress.
func (d *leader) propose(env nodes.Env) {
	all := d.wanted
	d.wanted = nil
	for _, request := range all {
		if b, ok := request.(Publish); ok {
			last, sent := d.sent[b.Name]
			if _, entered := d.s.Works[last]; sent && !entered || d.s.object(b.Name).Next != "" {
				env.Reached("cdn: a publish waited for another one")
				d.wanted = append(d.wanted, request)
				continue
			}
			d.sent[b.Name] = b.ID
		}
		d.l.Propose(env, replicated.Asker{}, request)
	}
}

// Told handles a cache's confirmation that it has dropped its outdated copies.
func (d *leader) Told(env nodes.Env, message any) {
	if b, ok := message.(Dropped); ok {
		d.heard(env, b.Cache, b.Position)
	}
}

func (d *leader) heard(env nodes.Env, id nodes.ID, position uint64) {
	if position > d.dropped[id] {
		d.dropped[id] = position
		d.settle(env)
	}
}

// Applied pushes new changes to all caches, and then completes the publishes and purges that are ready.
func (d *leader) Applied(env nodes.Env) {
	if news := d.s.changes(d.told); len(news.Objects) > 0 {
		for _, id := range d.caches {
			if d.s.bug == edgesFirst && slices.Contains(At(env.Topology(), clusterAt), id) {
				continue // the regional caches learn of the change at their next poll
			}
			env.Send(id, news)
		}
		d.told = news.Position
	}
	d.settle(env)
}

// Tick advances the leader's clock, proposes queued publishes, and completes the publishes and purges whose wait for
// the caches has ended.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	maps.DeleteFunc(d.inFlight, func(_ Served, at int) bool { return d.ticks-at >= inFlightTicks })
	if len(d.wanted) > 0 {
		d.propose(env)
	}
	if len(d.s.Begun)+len(d.purges) > 0 {
		d.settle(env)
	}
}

// settle completes publishes and purges. For a publish, it proposes [Finish] as soon as no cache can serve the old
// version as fresh. It replies to the client after that entry is applied. For a purge, it replies as soon as no cache
// can serve a purged copy, even as stale.
func (d *leader) settle(env nodes.Env) {
	for _, id := range slices.Clone(d.s.Begun) {
		if !d.finished[id] && d.gone(id, leaseTicks) {
			d.finished[id] = true
			d.l.Propose(env, replicated.Asker{}, Finish{id})
		}
	}
	d.purges = slices.DeleteFunc(slices.Clone(d.purges), func(id string) bool {
		w, begun := d.s.Works[id]
		if !begun || !d.gone(id, staleTicks) {
			return false
		}
		d.l.Reply(env, id, func(*replicated.Waiter) any { return Purged{w.Position} })
		return true
	})
	d.l.Late(env, 0, func(id string, _ *replicated.Waiter) any {
		if w, known := d.s.Works[id]; known && w.Name != "" && !slices.Contains(d.s.Begun, id) {
			return Published{w.Version}
		}
		return nil
	})
}

// gone reports whether a publish or a purge may stop waiting for the caches. For each cache, either the cache must have
// confirmed the change, or the given number of ticks must have passed since its last lease. A lease does not prolong
// the wait if it was granted after the wait started, because the reply that granted it included the change.
func (d *leader) gone(id string, ticks int) bool {
	since, known := d.since[id]
	if !known {
		since = d.ticks
		d.since[id] = since
	}
	return !slices.ContainsFunc(d.caches, func(c nodes.ID) bool {
		return d.dropped[c] < d.s.Works[id].Position && d.ticks-min(d.leased[c], since) < ticks
	})
}

// Busy returns true, because the leader measures leases in ticks and so always needs them.
func (d *leader) Busy() bool { return true }

// Resign does nothing. The next leader needs no record of the leases, because it assumes that every cache has just
// renewed.
func (d *leader) Resign(nodes.Env) {}
