package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// A reader reads the mirrors of other regions' keyspaces, and sends some admin requests.
type reader struct {
	at   map[q.Shard]uint64 // how far it has read
	turn int
	todo []any // its remaining requests in the final phase
	last any   // the last of those, until it succeeds
	asks int
}

// longLineage is the number of shards beyond which clients describe a keyspace less often during the fault phase. A
// description lists all shards, so the history would otherwise grow with the square of the run's length.
const longLineage = 100

// describe returns a request for a description, or nil if the client skips it.
func (w *workload) describe(c *labs.Client, home string) any {
	n := len(w.shards[view{c.Region, home}])
	if w.phase == history.Safety && n > longLineage && c.Rand.IntN(n) >= longLineage/2 {
		return nil
	}
	return q.Describe{Home: home}
}

func (r *reader) next(w *workload, c *labs.Client, rank int) any {
	home := w.other(c)
	switch n := c.Rand.IntN(100); {
	case n < 10:
		return w.describe(c, home)
	case n < 20 && rank == 0:
		return q.Report{Home: c.Region}
	case n < 50 && rank == 0 && w.resends:
		return q.Resend{Home: c.Region}
	case n < 25 && rank == 2:
		return q.Reconcile{Home: home}
	}
	if shards := w.shards[view{c.Region, home}]; len(shards) > 0 && c.Rand.IntN(20) == 0 { // from the start, which may be gone
		return q.Read{Shard: shards[c.Rand.IntN(len(shards))].Shard, Max: readMax}
	}
	read, ok := r.read(w, view{c.Region, home}).(q.Read)
	if !ok {
		return w.describe(c, home)
	}
	if !w.foreign && c.Rand.IntN(10) == 0 {
		read.Max = c.Rand.IntN(3) // no limit, one or two
	}
	return read
}

// read returns the next read of a shard that may have more records, or nil if there is none. An open shard may always have
// more.
func (r *reader) read(w *workload, v view) any {
	shards := w.shards[v]
	for range shards {
		r.turn++
		s := shards[r.turn%len(shards)]
		if at := max(r.at[s.Shard], s.First-min(s.First, 1)); at < s.End || !s.Sealed {
			return q.Read{Shard: s.Shard, After: at, Max: readMax}
		}
	}
	return nil
}

// finish generates the requests of the final phase. The first client of a region requests each report twice, and descriptions
// until its region agrees with the serving ones. The second producer reads the mirrors to their ends.
func (r *reader) finish(w *workload, c *labs.Client, rank int) any {
	if r.asks++; r.asks > finishMax {
		return nil
	}
	if r.last != nil { // it did not succeed
		return r.last
	}
	regions := w.regions
	if r.asks == 1 {
		for _, home := range regions {
			if rank == 0 || rank == 2 && home != c.Region {
				r.todo = append(r.todo, q.Describe{Home: home})
			}
		}
		if rank == 0 {
			for _, home := range regions {
				r.todo = append(r.todo, q.Report{Home: home}, q.Report{Home: home})
			}
		}
	}
	if len(r.todo) > 0 {
		r.last, r.todo = r.todo[0], r.todo[1:]
		return r.last
	}
	switch rank {
	case 0:
		for range regions { // in turn, because one may be slow to catch up
			r.turn++
			if home := regions[r.turn%len(regions)]; !w.alike(home, c.Region) {
				r.last = q.Describe{Home: home}
				r.asks += int(finishMax * lookAgain / (10 * time.Second)) // its pause counts towards the 10 s of finishMax
				return r.last
			}
		}
	case 2:
		for _, home := range regions {
			if v := (view{c.Region, home}); home != c.Region {
				if s := r.unread(w.shards[v]); s != nil {
					return *s
				}
			}
		}
	}
	return nil
}

// unread returns the next read of a shard that has not been read to its last described end, or nil.
func (r *reader) unread(shards []q.State) *q.Read {
	for _, s := range shards {
		if at := max(r.at[s.Shard], s.First-min(s.First, 1)); at < s.End {
			return &q.Read{Shard: s.Shard, After: at, Max: readMax}
		}
	}
	return nil
}

// alike reports whether a region's description of a keyspace matches the serving region's. It returns false while the serving
// region's description is unknown.
func (w *workload) alike(home, region string) bool {
	want, known := w.agreed[home]
	if !known {
		return false
	}
	have := w.said[view{region, home}]
	return slices.EqualFunc(have, want, func(a, b q.State) bool { return a.Shard == b.Shard && a.End == b.End && a.Sum == b.Sum })
}

func (r *reader) done(w *workload, c *labs.Client, op *history.Op) {
	if op.Outcome == history.OK {
		r.last = nil
	}
	in, ok := op.In.(q.Read)
	if !ok {
		return
	}
	switch out := op.Out.(type) {
	case q.Records:
		if n := len(out.Records); n > 0 {
			r.at[in.Shard] = max(r.at[in.Shard], out.Records[n-1].Seq)
		} else if op.Phase == history.Final && in.After >= out.End { // shorter than described; the checkers judge that
			r.at[in.Shard] = max(r.at[in.Shard], in.After)
		}
	case q.Gone:
		r.at[in.Shard] = max(r.at[in.Shard], out.First-min(out.First, 1))
	}
}

// glimpse reports whether a request is a read that goes to one gateway only, without retries.
func glimpse(in any) bool {
	r, is := in.(q.Read)
	return is && r.Max == glimpsed
}

// glimpse returns the next read of a shard, to be sent to one gateway only.
func (w *workload) glimpse(c *labs.Client) any {
	home := c.Region
	if c.Rand.IntN(2) == 0 {
		home = w.other(c)
	}
	s := q.First(home)[c.Rand.IntN(q.GroupsPerRegion)]
	if known := w.shards[view{c.Region, home}]; len(known) > 0 {
		s = known[c.Rand.IntN(len(known))].Shard
	}
	return q.Read{Shard: s, After: w.reader(c).at[s], Max: glimpsed}
}
