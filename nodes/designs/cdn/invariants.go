package cdn

import (
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes/replicated"
)

// This file holds the invariants of a node. A violation is a bug in this package, so it panics. Most are switched off
// under a known bug, which the guarantees must catch.

// Holds panics if the positions, the versions and the pending publishes of the state are inconsistent.
func (s *state) Holds() {
	made := map[string]int{} // number of finished publishes, by object
	begun, finished := 0, 0
	for id, w := range s.Works {
		o := s.object(w.Name)
		switch {
		case w.Position == 0 || w.Position > s.Position || w.Name != "" && o.Changed < w.Position:
			panic(fmt.Sprintf(
				"cdn: change %s has the invalid position %d (last position %d; object %s last changed at %d)",
				id, w.Position, s.Position, w.Name, o.Changed))
		case w.Name == "":
		case !slices.Contains(s.Begun, id):
			made[w.Name]++
			finished++
		case o.Next != id || w.Version != o.Version+1:
			panic(fmt.Sprintf(
				"cdn: publish %s is out of order: it creates version %d of object %s, which is at version %d",
				id, w.Version, w.Name, o.Version))
		default:
			begun++
		}
	}
	if begun != len(s.Begun) || uint64(len(s.Works)+finished) != s.Position {
		panic(fmt.Sprintf("cdn: the change counts are inconsistent (changes %d, finished publishes %d, "+
			"pending publishes %d, last position %d)", len(s.Works), finished, len(s.Begun), s.Position))
	}
	for name, o := range s.Objects {
		if o.Version != Founded(name).Version+made[name] || o.Next != "" && !slices.Contains(s.Begun, o.Next) || o.Changed == 0 {
			panic(fmt.Sprintf(
				"cdn: object %s contradicts its publishes (version %d, finished publishes %d, pending publish %q)",
				name, o.Version, made[name], o.Next))
		}
	}
}

// checkTold panics if a client is still waiting for a publish that has finished.
func (d *leader) checkTold(id string) {
	if w := d.s.Works[id]; d.s.bug == "" && w.Name != "" && !slices.Contains(d.s.Begun, id) && d.l.Release(id, func(*replicated.Waiter) bool { return false }) {
		panic(fmt.Sprintf("cdn: a client still waits for the finished publish %s of object %s", id, w.Name))
	}
}

// check panics if the cache's store, fetches, known changes or pending gets are inconsistent. It is called once per
// second.
func (c *cache) check() {
	if c.bug != "" {
		return
	}
	c.store.memory.check()
	c.store.disk.check()
	if c.reports%10 == 0 {
		c.store.checkLog()
	}
	if c.caught {
		c.checkParts()
	}
	waits := false
	for i, f := range c.fetches {
		waits = waits || len(f.to) > 0
		if len(f.waiters) == 0 || slices.ContainsFunc(c.fetches[:i], func(o *fetch) bool { return o.key == f.key || o.id == f.id }) {
			panic(fmt.Sprintf("cdn: the fetch of chunk %+v is a duplicate or has no waiters (waiters: %d)",
				f.key, len(f.waiters)))
		}
	}
	c.checkJobs()
	if waits && !c.awake {
		panic("cdn: a fetch is waiting for a regional cache, but no retry timer is set")
	}
	for _, x := range c.changed {
		if x.Position > c.position {
			panic(fmt.Sprintf(
				"cdn: the cache is at position %d, but records a change of object %s at the later position %d",
				c.position, x.Name, x.Position))
		}
	}
	for _, j := range c.leaving {
		if j.over {
			panic(fmt.Sprintf("cdn: the request of %s for object %s was answered, but its timeout is still pending",
				j.client, j.Name))
		}
	}
}

// checkHanded panics if a regional cache has neither replied to an edge's request nor added the request to a fetch.
func (c *cache) checkHanded(w Want, told bool) {
	if !told && !slices.ContainsFunc(c.fetches, func(f *fetch) bool {
		return slices.ContainsFunc(f.waiters, func(o waiter) bool { return o.Want == w })
	}) {
		panic(fmt.Sprintf("cdn: an edge's request for chunk %d of object %s was neither answered nor queued",
			w.Number, w.Name))
	}
}

// checkParts panics if the store holds a part that is uncacheable, private, outdated or under the wrong key.
func (c *cache) checkParts() {
	if c.bug != "" {
		return
	}
	for _, tier := range []*fifo{c.store.memory, c.store.disk} {
		for k, e := range tier.entries {
			if p := e.part; p.Once || p.Private || p.Want != k || c.changed[p.Name].Position > p.Position {
				panic(fmt.Sprintf("cdn: cached chunk %d of object %s is uncacheable, under the wrong key or outdated "+
					"(read at position %d, changed at %d)", p.Number, p.Name, p.Position, c.changed[p.Name].Position))
			}
		}
	}
}

// A label is the metadata of a part on disk. It omits the body, which is slow to decode.
type label struct {
	Want
	Size     int    `json:"size"`
	Position uint64 `json:"position"`
}

// labels returns the label of the last write of each part in a log, and the total size of the log's records in bytes.
func labels(snapshot []byte, records [][]byte) (there map[Want]label, written int) {
	there = map[Want]label{}
	for i, data := range append([][]byte{snapshot}, records...) {
		if i > 0 {
			written += len(data)
		}
		for len(data) > 0 {
			var p label
			rest, err := cbor.UnmarshalFirst(data, &p)
			if err != nil {
				panic("cdn: decode a chunk on disk: " + err.Error())
			}
			there[p.Want], data = p, rest
		}
	}
	return there, written
}

// checkLog panics if the log lacks a part of the disk tier, or if the size of its records differs from s.written.
func (s *store) checkLog() {
	snapshot, _, records, err := s.log.Read()
	if err != nil {
		return // the log is damaged, and will be reset at the next start
	}
	there, written := labels(snapshot, records)
	if written != s.written {
		panic(fmt.Sprintf("cdn: the log has %d bytes, but %d were counted", written, s.written))
	}
	for k, e := range s.disk.entries {
		if p, has := there[k]; !has || p.Position != e.part.Position {
			panic(fmt.Sprintf("cdn: chunk %d of object %s is in the disk cache's index, but not in its log",
				k.Number, k.Name))
		}
	}
}

// checkRead panics if a starting cache restored fewer parts than its log holds, although the log is intact and all its
// parts fit in the disk tier.
func (s *store) checkRead(snapshot []byte, records [][]byte, damage error) {
	if damage != nil || s.disk.bug != "" {
		return
	}
	s.checkLog()
	size := 0
	all, _ := labels(snapshot, records)
	for _, p := range all {
		size += max(0, min(PartSize, p.Size-p.Number*PartSize)) + overhead
	}
	if size <= s.disk.limit && len(s.disk.entries) < len(all) {
		panic(fmt.Sprintf("cdn: the cache restored only %d of the %d chunks in its log", len(s.disk.entries), len(all)))
	}
}

// check panics if a tier's index or byte counts disagree with its queues, or if the tier exceeds its limit.
func (f *fifo) check() {
	size, small, n := 0, 0, 0
	for _, queue := range [][]*entry{f.small, f.main} {
		for _, e := range queue {
			if e.gone {
				continue
			}
			if f.entries[e.key] != e {
				panic(fmt.Sprintf("cdn: the queue entry of chunk %+v differs from its index entry", e.key))
			}
			n++
			size += e.size()
			if !e.main {
				small += e.size()
			}
		}
	}
	if n != len(f.entries) || size != f.size || small != f.inSmall || size > f.limit {
		panic(fmt.Sprintf(
			"cdn: the queues hold %d chunks in %d bytes (limit %d); the index counts %d chunks in %d bytes",
			n, size, f.limit, len(f.entries), f.size))
	}
	if len(f.ghost) != len(f.ghosts) {
		panic(fmt.Sprintf("cdn: the ghost set has size %d, but the ghost queue has length %d",
			len(f.ghost), len(f.ghosts)))
	}
}

// watch records a get for checkJobs. It panics if the get is already answered, or shares its timer with another get.
func (c *cache) watch(j *job) {
	if c.bug == "" && (j.over || j.timer != "" && slices.ContainsFunc(c.jobs, func(o *job) bool { return o.timer == j.timer })) {
		panic(fmt.Sprintf(
			"cdn: the request of %s for object %s is already answered, or shares timer %q with another request",
			j.client, j.Name, j.timer))
	}
	if c.bug == "" {
		c.jobs = append(c.jobs, j)
	}
}

// checkJobs panics if an unanswered get is not waiting for any fetch, because that get would never be answered.
func (c *cache) checkJobs() {
	c.jobs = slices.DeleteFunc(c.jobs, func(j *job) bool { return j.over })
	for _, j := range c.jobs {
		waits := slices.ContainsFunc(c.fetches, func(f *fetch) bool {
			return slices.ContainsFunc(f.waiters, func(w waiter) bool { return w.job == j })
		})
		if !waits {
			panic(fmt.Sprintf("cdn: the request of %s for object %s is unanswered, but waits for no fetch",
				j.client, j.Name))
		}
	}
}

// checkAnswer panics if a reply is built from the wrong parts, or if its body has the wrong length.
func (c *cache) checkAnswer(j *job, answer any) {
	if c.bug != "" {
		return
	}
	o, whole := answer.(Object)
	if !whole {
		return
	}
	size := 0
	for n, p := range j.parts {
		if size = p.Size; p.Number != n || p.Name != j.Name || p.Version != o.Version || p.Position < o.Position {
			panic(fmt.Sprintf("cdn: chunk %d of object %s (version %d) does not belong in this reply (version %d)",
				n, j.Name, p.Version, o.Version))
		}
	}
	if want := max(0, min(j.to, size)-j.from); len(o.Body) != want {
		panic(fmt.Sprintf("cdn: the reply for object %s has a body of length %d instead of %d",
			j.Name, len(o.Body), want))
	}
}
