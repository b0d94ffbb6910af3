package settlement

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// compactions returns the entries that compact a log, by shard.
func (f *facts) compactions() map[string][]*ledger.Entry {
	all := map[string][]*ledger.Entry{}
	for _, shard := range f.book.Shards {
		for _, e := range f.book.Logs[shard].Entries {
			if e.Kind == "compacted" {
				all[shard] = append(all[shard], e)
			}
		}
	}
	return all
}

// afterCompaction adds a shard's last compaction before a time to a violation, if there is one. From then on, nodes
// derive roots and proofs from the hashes that the compaction left.
func (f *facts) afterCompaction(r history.Result, shard string, at time.Duration) history.Result {
	for _, e := range slices.Backward(f.compactions()[shard]) {
		if f.earliest(e) <= at {
			r.Reason += fmt.Sprintf("; entry %d compacts the entries below %d", e.Index, e.Size)
			return f.withEntries(r, e)
		}
	}
	return r
}

// compacted judges the part of L15 that is about compaction.
func (j *judge) compacted(f *facts) history.Result {
	if r, bad := f.first((*facts).wrongOpening, (*facts).uncompacted); bad {
		return r
	}
	compactions := f.compactions()
	if len(compactions) == 0 {
		return history.Skipped("no log was long enough when its compaction was requested")
	}
	if r, _, _ := f.proofs(func(shard string) bool { return compactions[shard] != nil }); r.Verdict == history.Fail {
		return r
	}
	heads := slices.DeleteFunc(slices.Concat(f.heads, f.sealed), func(t seenHead) bool { return compactions[t.Shard] == nil })
	if r, _ := f.rootsMatch(heads); r.Verdict == history.Fail {
		return r
	}
	return history.Passed("balances and Merkle proofs are still correct in %s",
		plural.Count(len(compactions), "compacted log"))
}

// wrongOpening finds a balance that compaction left and that is not the sum of the dropped entries.
func (f *facts) wrongOpening() (r history.Result, bad bool) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Entries)
		in, _ := op.In.(s.GetEntries)
		whole := ok && in.After == "" && !out.More
		if !whole || out.Base == 0 || out.First != out.Base || f.book.Logs[out.Shard].First > 0 {
			continue
		}
		left := map[string]int64{}
		for account := range f.book.Accounts {
			if ledger.Shard(account) == out.Shard {
				left[account] = 0
			}
		}
		for _, b := range out.Balances {
			left[b.Account] = b.Posted
		}
		for _, account := range sortedKeys(left) {
			if v, known := f.book.Balance(account, out.Base); known && v.Posted != left[account] {
				r = byClient(op,
					"read from node %s that compaction left %d on account %s, but the entries below index %d sum to %d",
					op.Node, left[account], account, out.Base, v.Posted).As(anomaly.WrongBalance)
				return f.afterCompaction(r, out.Shard, op.Return), true
			}
		}
	}
	return r, false
}

// uncompacted finds an acknowledged compaction that dropped too little, and a replica that ignores a compaction.
func (f *facts) uncompacted() (r history.Result, bad bool) {
	compactions := f.compactions()
	for op := range judging.AllOps(f.h) {
		switch out := op.Out.(type) {
		case s.Entries:
			for _, e := range compactions[out.Shard] {
				if e.Index < out.Head.Size && out.Base < e.Size {
					r = byClient(op,
						"read from node %s that the log of shard %s starts at entry %d, but entry %d drops those below %d",
						op.Node, out.Shard, out.Base, e.Index, e.Size).As(anomaly.NoEffect)
					return f.withEntries(r, e), true
				}
			}
		case s.Done:
			in, ok := op.In.(s.Compact)
			log := f.book.Logs[in.Shard]
			if !ok || log == nil || log.Open || !f.readAfter(op, in.Shard) {
				continue
			}
			full := f.sizeBefore(in.Shard, op.Call) / s.SegmentSize
			below := (full - min(full, f.tuning.KeptSegments)) * s.SegmentSize
			most := f.sizeAtMost(in.Shard, op.Return) / s.SegmentSize
			if f.mayAwaitExport(in.Shard, (most-min(most, f.tuning.KeptSegments))*s.SegmentSize, op.Call) {
				continue
			}
			if below > log.First && !slices.ContainsFunc(compactions[in.Shard], func(e *ledger.Entry) bool { return e.Size >= below }) {
				return byClient(op,
					"got the reply that shard %s is compacted, but the entries below index %d were not dropped", in.Shard, below).
					As(anomaly.NoEffect), true
			}
		}
	}
	return r, false
}
