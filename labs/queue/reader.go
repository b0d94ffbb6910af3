package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/queue"
)

// A reader reads copies of the keyspaces of other regions, and asks what administrators ask.
type reader struct {
	at   map[q.Shard]uint64 // how far it has read
	turn int
	todo []any // what is left to be asked in the end
	last any   // what it asked last of that
	asks int
}

func (r *reader) next(w *workload, c *labs.Client, rank int) any {
	home := w.other(c)
	switch n := c.Rand.IntN(100); {
	case n < 10:
		return q.Describe{Home: home}
	case n < 20 && rank == 0:
		return q.Report{Home: c.Region}
	case n < 50 && rank == 0 && w.resends:
		return q.Resend{Home: c.Region}
	case n < 25 && rank == 2:
		return q.Reconcile{Home: home}
	}
	if shards := w.shards[view{c.Region, home}]; len(shards) > 0 && c.Rand.IntN(20) == 0 { // from the beginning, or what is left of it
		return q.Read{Shard: shards[c.Rand.IntN(len(shards))].Shard, Max: readMax}
	}
	read, ok := r.read(w, view{c.Region, home}).(q.Read)
	if !ok {
		return q.Describe{Home: home}
	}
	if !w.foreign && c.Rand.IntN(10) == 0 {
		read.Max = c.Rand.IntN(3) // as many as there may be, one, or two
	}
	return read
}

// read reads on in one of the shards that are known to hold more; nil if none does. While there is load those that are
// open may always hold more.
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

// finish asks what is asked in the end: the first client of a region for reports, twice, and for descriptions until all
// regions say the same; the second producer reads mirrors to their ends.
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
		for range regions { // in turn, since one may take its time
			r.turn++
			if home := regions[r.turn%len(regions)]; !w.alike(home, c.Region) {
				r.last = q.Describe{Home: home}
				r.asks += int(finishMax * lookAgain / (10 * time.Second)) // its rest counts towards those ten seconds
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

// unread reads on in a shard that is not read to the end that it was last said to have.
func (r *reader) unread(shards []q.State) *q.Read {
	for _, s := range shards {
		if at := max(r.at[s.Shard], s.First-min(s.First, 1)); at < s.End {
			return &q.Read{Shard: s.Shard, After: at, Max: readMax}
		}
	}
	return nil
}

// alike says that a region has the same of a keyspace as the region that serves it, or that this is not known yet and
// is for others to find out.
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
		} else if op.Phase == history.Final && in.After >= out.End { // it has less than it said, which is for checkers to see
			r.at[in.Shard] = max(r.at[in.Shard], in.After)
		}
	case q.Gone:
		r.at[in.Shard] = max(r.at[in.Shard], out.First-min(out.First, 1))
	}
}

// glimpse says that a request is a read for which one gateway is asked, once, while there is load.
func glimpse(in any) bool {
	r, is := in.(q.Read)
	return is && r.Max == glimpsed
}

// glimpse reads on in a shard, at one gateway alone.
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
