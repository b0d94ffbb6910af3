package settlement

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/settlement"
)

// This file judges what nodes do though nobody asks (L23): they read their disks, keep their logs short, and quote no rate
// that is old.

const (
	longestTail = 3000            // commands that a replica keeps in its consensus log before it takes a snapshot
	slack       = 200             // commands that a shard may have ordered for nothing
	freshFor    = 2 * time.Second // a rate is quoted until its source was asked in vain so long after
)

func (j *judge) upkeep(f *facts) history.Result {
	if r, bad := f.staleRates(); bad {
		return r
	}
	if r, bad := f.sourceHeeded(); bad {
		return r
	}
	if r, bad := f.longTails(); bad {
		return r
	}
	if r, bad := f.noSnapshot(); bad {
		return r
	}
	if r, bad := f.orderedForNothing(); bad {
		return r
	}
	if r, bad := f.unread(); bad {
		return r
	}
	rounds, r := j.scrubbed(f)
	if r.Verdict == history.Fail {
		return r
	}
	return judging.Enough(history.Passed("%d times a replica had the time to read all that it has of a shard from disk, and did", rounds), rounds, 2, "replicas had the time to read a shard from disk")
}

// staleRates finds quotes of rates that are too old. All rates move each time that their source answers, so those of two pairs
// that are each quoted as a while ago have not moved; one may have come back to where it was.
func (f *facts) staleRates() (r history.Result, bad bool) {
	type pair struct{ from, to string }
	first, old := map[pair]*history.Event{}, map[pair]bool{} // since rates were last seen to move
	for i := range f.h.Events {
		e := &f.h.Events[i]
		x, ok := e.Event.(s.Issued)
		if !ok {
			continue
		}
		of := pair{x.Quote.From, x.Quote.To}
		if before := first[of]; before != nil && before.Event.(s.Issued).Quote.Rate != x.Quote.Rate {
			clear(first)
			clear(old)
		}
		if first[of] == nil {
			first[of] = e
		}
		before := first[of]
		if e.At-before.At <= freshFor || f.hit(e.Node, before.At-freshFor, e.At) {
			continue
		}
		if old[of] = true; len(old) > 1 {
			return history.Refuted(nil, "%s quotes %d for %s to %s at %.3f s, as at %.3f s, and no rate has moved since: none is good for longer than %s",
				e.Node, x.Quote.Rate, of.from, of.to, e.At.Seconds(), before.At.Seconds(), freshFor), true
		}
	}
	return r, false
}

// sourceHeeded finds an engine that in the end quotes long after its source has fallen silent, or does not long after that is back.
func (f *facts) sourceHeeded() (r history.Result, bad bool) {
	var told *history.Op
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case s.Service:
			if told != nil && told.Client != op.Client {
				return r, false // several clients tell it how to be
			}
			told = op
		case s.GetQuote:
			if told == nil || told.Outcome != history.OK || op.Client != told.Client || op.Call < told.Return+freshFor || len(f.h.Stalls) > 0 {
				continue
			}
			be := told.In.(s.Service).Be
			if _, quoted := op.Out.(s.Quote); be == "down" && quoted || be == "up" && op.Outcome == history.Failed {
				return history.Refuted([]int{told.Index, i}, "the source of rates has been %s for %s, and %s to %s is answered with %T", be, freshFor, in.From, in.To, op.Out), true
			}
		}
	}
	return r, false
}

// hit says whether a fault other than an operation touched a node between two moments.
func (f *facts) hit(node string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Kind != "ops" && w.Start <= to && w.End >= from && slices.Contains(w.Nodes, node)
	})
}

// tailMost is how many commands a replica may keep since it took a snapshot: the next waits for as many bytes as that had.
func tailMost(at uint64) uint64 {
	return max(longestTail, 2*at)
}

// longTails finds a replica that has gone on for long without a snapshot.
func (f *facts) longTails() (r history.Result, bad bool) {
	type replica struct{ node, shard string }
	kept := map[replica]uint64{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch x := e.Event.(type) {
		case s.Kept:
			kept[replica{e.Node, x.Shard}] = x.Index
		case s.Digest:
			if from, began := kept[replica{e.Node, x.Shard}]; began && x.Index > from+tailMost(from) {
				return history.Refuted(nil, "at %.3f s %s has done %d commands of %s since it took a snapshot; after %d one is due", e.At.Seconds(), e.Node, x.Index-from, x.Shard, tailMost(from)), true
			}
		}
	}
	return r, false
}

// orderedForNothing finds a shard that in calm orders more commands than it has entries. Most commands make one or more; those
// that make none are repeated for want of an answer, or say that something is over.
func (f *facts) orderedForNothing() (r history.Result, bad bool) {
	type replica struct{ node, shard string }
	type count struct{ commands, entries uint64 }
	now, from := map[replica]count{}, map[replica]count{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch x := e.Event.(type) {
		case s.Sealed:
			at := replica{e.Node, x.Shard}
			now[at] = count{now[at].commands, x.Size}
		case s.Digest:
			at := replica{e.Node, x.Shard}
			now[at] = count{x.Index, now[at].entries}
			began, known := from[at]
			switch {
			case e.At < f.h.Healed+settledIn: // members that come back are ordered too
			case !known:
				from[at] = now[at]
			case x.Index-began.commands > now[at].entries-began.entries+slack:
				return history.Refuted(nil, "at %.3f s %s has ordered %d commands since nothing was wrong, which have made %d entries", e.At.Seconds(), x.Shard, x.Index-began.commands, now[at].entries-began.entries), true
			}
		}
	}
	return r, false
}

// noSnapshot finds a snapshot that was asked for, said to be taken, and is not of all that the replica had done before.
func (f *facts) noSnapshot() (r history.Result, bad bool) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, asks := op.In.(s.TakeSnapshot)
		if _, done := op.Out.(s.Done); !asks || !done {
			continue
		}
		had, kept := uint64(0), uint64(0)
		for k := range f.h.Events {
			if e := &f.h.Events[k]; e.Node == op.Node && e.At <= op.Return {
				switch x := e.Event.(type) {
				case s.Digest:
					if x.Shard == in.Shard && e.At < op.Call {
						had = x.Index
					}
				case s.Kept:
					if x.Shard == in.Shard {
						kept = x.Index
					}
				}
			}
		}
		if kept < had {
			return history.Refuted([]int{i}, "operation %d was told that %s has taken a snapshot of %s, and the last one is of command %d, where %d were done", i, op.Node, in.Shard, kept, had), true
		}
	}
	return r, false
}

// scrubbed judges that replicas which had the time have read all of a shard, as far as it went when they began, and counts them.
func (j *judge) scrubbed(f *facts) (rounds int, r history.Result) {
	type replica struct{ node, shard string }
	type reading struct {
		at, began       time.Duration
		entries, blocks uint64
	}
	last, lost := map[replica]reading{}, map[replica]bool{}
	size := map[replica][]reading{} // what it has said that it has
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch x := e.Event.(type) {
		case s.Sealed:
			at := replica{e.Node, x.Shard}
			size[at] = append(size[at], reading{at: e.At, entries: x.Size})
		case s.Damaged:
			lost[replica{e.Node, x.Shard}] = true
		case s.Scanned:
			at := replica{e.Node, x.Shard}
			last[at] = reading{e.At, last[at].at, x.Entries, x.Blocks}
		}
	}
	for _, node := range j.layout.ledger {
		for _, shard := range j.layout.shards {
			at := replica{string(node), shard.name}
			log := f.book.Logs[shard.name]
			if lost[at] || log.Open {
				continue
			}
			segments := time.Duration(log.End()/s.SegmentSize + 2)
			round := segments * time.Duration(len(j.layout.shards)) * s.ScrubEvery // one segment of one shard at a time
			got := last[at]
			if f.h.End-round < f.h.Healed { // when whoever was down has begun anew
				continue
			}
			had := uint64(0)
			for _, told := range size[at] {
				if told.at <= got.began {
					had = told.entries
				}
			}
			rounds++
			if got.at < f.h.End-round || got.entries < had || got.blocks < had/s.BlockSize {
				return rounds, history.Refuted(nil, "%s read %d entries and %d blocks of %s from disk, the last at %.3f s, and had %d entries at %.3f s: in the %s to the end, %.3f s, it should have read all",
					node, got.entries, got.blocks, shard.name, got.at.Seconds(), had, got.began.Seconds(), round, f.h.End.Seconds())
			}
		}
	}
	return rounds, r
}

// unread finds a node that was told to read all that it has from disk, and says that it did when it has read less.
func (f *facts) unread() (r history.Result, bad bool) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Scrubbed)
		if !ok || out.Damaged > 0 {
			continue
		}
		sizes, had := map[string]uint64{}, uint64(0)
		for k := range f.h.Events {
			if x, ok := f.h.Events[k].Event.(s.Sealed); ok && f.h.Events[k].Node == op.Node && f.h.Events[k].At < op.Call {
				sizes[x.Shard] = x.Size
			}
		}
		for _, size := range sizes {
			had += size
		}
		if out.Entries+out.Missing < had {
			return history.Refuted([]int{i}, "%s was told to read all that it has from disk, had %d entries, and says that it has read %d and lacks %d", op.Node, had, out.Entries, out.Missing), true
		}
	}
	return r, false
}
