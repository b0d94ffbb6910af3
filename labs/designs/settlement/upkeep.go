package settlement

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/replicated"
)

// This file judges L23: nodes scrub their disks, keep their Raft logs short, and quote no stale rate.

func (j *judge) upkeep(f *facts) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	partBytes := replicated.TransferBytes.Int(j.topology)
	if r := judging.UncompactedLog(f.h, int(j.tuning.SnapshotEntries), partBytes, &tally); r.Verdict == history.Fail {
		return judging.Named(anomaly.UncompactedLog, r)
	}
	counting := func(find func(*exempt.Tally) (history.Result, bool)) search {
		return func(*facts) (history.Result, bool) { return find(&tally) }
	}
	r, bad := f.first(counting(f.staleRates), counting(f.sourceHeeded), (*facts).longTails, (*facts).noSnapshot, counting(f.unread))
	if bad {
		return r
	}
	rounds, r := j.scrubbed(f, &tally)
	switch {
	case r.Verdict == history.Fail:
		return r
	case rounds == 0:
		return history.Skipped("no replica had the time for a full scrub of a shard after the last heal")
	}
	return history.Passed("%s completed in time, and snapshots and exchange rates are up to date",
		plural.Count(rounds, "disk scrub"))
}

// staleRates finds quotes with stale rates. Every update moves all rates, but one rate may return to its old value by chance.
// So the check fails only if two pairs are both quoted at the same rates for longer than the rate lifetime.
func (f *facts) staleRates(tally *exempt.Tally) (r history.Result, bad bool) {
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
		if e.At-before.At <= f.tuning.RateLifetime ||
			tally.Case(healthyEngine, f.hit(e.Node, before.At-f.tuning.RateLifetime, e.At)) {
			continue
		}
		if old[of] = true; len(old) > 1 {
			return byNode(e, "still quoted the rate it had at %s for %s to %s, and no rate has changed since; a rate "+
				"is valid for %s",
				judging.Seconds(before.At), of.from, of.to, judging.Seconds(f.tuning.RateLifetime)).
				As(anomaly.InvalidQuote), true
		}
	}
	return r, false
}

// sourceHeeded finds an engine that still quotes long after its rate source went down, or does not quote long after the source
// came back.
func (f *facts) sourceHeeded(tally *exempt.Tally) (r history.Result, bad bool) {
	var told *history.Op
	contested := false // several clients control the engine
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case s.Service:
			contested = contested || told != nil && told.Client != op.Client
			told = op
		case s.GetQuote:
			if told == nil || op.Client != told.Client || op.Call < told.Return+f.tuning.RateLifetime {
				continue
			}
			if tally.Request(op, knownSource, contested || told.Outcome != history.OK) {
				continue
			}
			be := told.In.(s.Service).Be
			if _, quoted := op.Out.(s.Quote); be == "down" && quoted || be == "up" && op.Outcome == history.Failed {
				return citing(byClient(op, "got a %s reply for %s to %s, although the source of rates has been %s since %s",
					typeName(op.Out), in.From, in.To, be, judging.Seconds(told.Return)), told).As(anomaly.NoEffect), true
			}
		}
	}
	return r, false
}

// hit reports whether a fault other than an admin operation affected a node between two times.
func (f *facts) hit(node string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return !judging.Administers.Has(w.Kind) && w.Start <= to && w.End >= from && slices.Contains(w.Nodes, node)
	})
}

// longestTail returns how many commands a replica may apply after its snapshot at an index, before it takes the next one.
// A snapshot is due after the configured number of commands, but waits until they outweigh the previous snapshot. That
// snapshot has a fixed part, and a part that grows with the commands before it.
func (f *facts) longestTail(snapshot uint64) uint64 {
	const fixedPart = 2000
	return max(f.tuning.SnapshotEntries+fixedPart, 3*snapshot)
}

// longTails finds a replica that has gone on for long without a snapshot. A replica that installs the leader's snapshot
// does not report it, but skips digests.
func (f *facts) longTails() (r history.Result, bad bool) {
	type replica struct{ node, shard string }
	kept, digested := map[replica]uint64{}, map[replica]uint64{}
	spacing := uint64(0) // commands between digests, which is also the index of the first one
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch x := e.Event.(type) {
		case s.Kept:
			kept[replica{e.Node, x.Shard}] = x.Index
		case s.Digest:
			at := replica{e.Node, x.Shard}
			if spacing = cmp.Or(spacing, x.Index); x.Index > digested[at]+spacing {
				kept[at] = x.Index
			}
			digested[at] = x.Index
			if from, began := kept[at]; began && x.Index > from+f.longestTail(from) {
				return byNode(e, "had applied %d commands of shard %s since its last snapshot; the limit is %d",
					x.Index-from, x.Shard, f.longestTail(from)).As(anomaly.UncompactedLog), true
			}
		}
	}
	return r, false
}

// noSnapshot finds an acknowledged snapshot that does not cover all commands that the replica had applied before the request.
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
			return byClient(op, "got the reply that node %s took a snapshot of shard %s, but its last snapshot is at command %d of %d",
				op.Node, in.Shard, kept, had).As(anomaly.NoEffect), true
		}
	}
	return r, false
}

// scrubbed checks that each replica with enough time has scrubbed all entries that a shard had when the round started. It
// counts those rounds.
func (j *judge) scrubbed(f *facts, tally *exempt.Tally) (rounds int, r history.Result) {
	type replica struct{ node, shard string }
	type reading struct {
		at, began       time.Duration
		entries, blocks uint64
	}
	last, lost := map[replica]reading{}, map[replica]bool{}
	size := map[replica][]reading{} // the sizes that the replica has reported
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
			if tally.Case(canScrub, lost[at] || log.Open) {
				continue
			}
			segments := time.Duration(log.End()/s.SegmentSize + 2)
			round := segments * time.Duration(len(j.layout.shards)) * j.tuning.ScrubInterval // one segment of one shard at a time
			got := last[at]
			if tally.Case(canScrub, f.h.End-round < f.h.Healed) { // a restarted replica starts its round again
				continue
			}
			had := uint64(0)
			for _, told := range size[at] {
				if told.at <= got.began {
					had = told.entries
				}
			}
			rounds++
			if got.at < f.h.End-round || got.entries < had || got.blocks < had/j.tuning.BlockEntries {
				return rounds, history.Refuted(nil, "node %s did not scrub all of %s in the last %s of the run; its last scrub, at %s, read %s of %d, and %s",
					node, shard.name, judging.Seconds(round), judging.Seconds(got.at), plural.Count(got.entries,
						"entry"), had, plural.Count(got.blocks, "block")).
					As(anomaly.Unfinished)
			}
		}
	}
	return rounds, r
}

// unread finds a node that acknowledged a full scrub but read fewer entries than it had.
func (f *facts) unread(tally *exempt.Tally) (r history.Result, bad bool) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Scrubbed)
		if !ok || tally.Request(op, undamaged, out.Damaged > 0) {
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
			return byClient(op, "requested a full scrub of node %s, which had %d entries, but the scrub read %d and reported %d as missing",
				op.Node, had, out.Entries, out.Missing).As(anomaly.NoEffect), true
		}
	}
	return r, false
}
